/* Jest cannot load ES modules by default, so each CommonJS build must do without them. */
const { expect, test } = require('@jest/globals');

test.each(require('./entries.json'))('%s', (path) => {
  expect(Object.keys(require(path))).not.toHaveLength(0);
});

require('./machines/cases.cjs')(
  (name, run) => test(name, run, 60_000),
  require('@pact-journal/raft-core/testing'),
);
