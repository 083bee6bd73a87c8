import * as packed from './packed.ts';
import * as requests from './requests.ts';
import * as stored from './stored.ts';
import * as texts from './texts.ts';

/** Each target with its name and its file. */
export const ALL_TARGETS = Object.entries({ stored, packed, requests, texts }).flatMap(
  ([file, { TARGETS }]) =>
    Object.entries(TARGETS).map(([name, target]) => ({ name, file: `./${file}.ts`, target })),
);
