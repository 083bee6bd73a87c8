/** The program of a worker process. It ends with its server. */
import { Socket } from 'node:net';
import { getPriority } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { lowerPriority } from '@pact-journal/utilities/internal/system';
import { CHANNEL_FD, type Control } from './messages.ts';
import { Relay } from './relay.ts';
import { Tasks, type TaskProgram } from './tasks.ts';

/** If the cores are busy, the server's own work comes first. */
const NICER_BY = 10;
const NICENESS_MAX = 19;

let relay: Relay | undefined;

process.on('disconnect', () => process.exit());
// A terminal sends these to the workers too, but the server must first finish its calls.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);

/** Node holds back the server's messages until there is a listener. */
function serve(program: TaskProgram): void {
  process.on('message', (control: Control, socket) => {
    if (control.type !== 'start')
      return relay?.control(control, socket instanceof Socket ? socket : undefined);
    relay = new Relay(control.settings, new Socket({ fd: CHANNEL_FD }), new Tasks(program));
    // Most code runs once per connection. V8's best compiler costs it more time than it saves.
    setFlagsFromString('--invocation-count-for-turbofan=60000');
    // Node creates errors for the usual end of a connection. One frame still locates a bug.
    Error.stackTraceLimit = 1;
    lowerPriority(Math.min(NICENESS_MAX, getPriority() + NICER_BY));
  });
}

const [programUrl] = process.argv.slice(2);
if (programUrl === undefined) serve({});
else void import(programUrl).then(serve);
