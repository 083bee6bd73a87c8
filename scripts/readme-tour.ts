/** `node scripts/readme-tour.ts`: runs the README's tour in this folder, on the empty journal of `npm start`. */
import { userInfo } from 'node:os';
import { runTour } from './lib/tour.ts';

runTour(process.cwd(), userInfo().username);
