/** The entry point `./testing`. It connects the pure fixture to the console. */
import { JournalFixture } from '../testing/fixture.ts';

export * from '../testing/index.ts';

/** A property test can generate thousands of wrong items. */
const PRINTED_MAX = 10;
const printed = new Set<string>();

JournalFixture.printWarning = (message) => {
  if (printed.size === PRINTED_MAX || printed.has(message)) return;
  printed.add(message);
  console.warn(`JournalFixture: ${message}`);
};
