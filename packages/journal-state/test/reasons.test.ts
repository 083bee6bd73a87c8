import { expect, it } from 'vitest';
import { isFailure, reasonIn, summaryOf, textOf } from '../src/reasons.ts';

// Released nodes and members send these texts.
it.each([
  ['services pact-node.service: failed: the change has cut the node off, so it has gone back', 'cutOff'],
  ['services a.service: failed: the node has no such unit', 'noSuchUnit'],
  ['services a.service: failed: the unit did not reload', 'unitFailed'],
  ['files /a: failed: the command has ended with status 1: needs reboot', 'failed'],
  ['reboot: failed: cannot reboot: the node has no hook idle', 'failed'],
  ['files /a: failed', 'failedSomehow'],
  ['files /a: failed:', 'failedSomehow'],
  ['services pact-node.service: recording needs journald: left out: records are incomplete', 'leftOut'],
  ['files /a: needs a newer pact-node', 'tooOld'],
  ['files /a: b: needs reboot', 'needsReboot'],
  ['needs reboot', 'needsReboot'],
  ['mounts /a: not mounted', 'notMounted'],
  ['mounts /a: not mounted yet', 'mounting'],
  ['files /a/b: its file system is not mounted', 'awaitsMount'],
  ['files /a: no longer declared', 'ended'],
  ['files /a: no longer declared, and its former version is unknown: replace or delete it', 'ended'],
  ['files /a: held back', 'heldBack'],
  ['packages a: is not installed: the policy does not manage packages', 'unmanaged'],
  ['the node has an emergency', 'emergency'],
  ['the node waits until it is idle', 'busy'],
  ['is drained', 'drained'],
  ['waits for its reboot', 'awaitsReboot'],
  ['cannot reboot: needs a newer pact-node', 'cannotReboot'],
  ['cannot take part without pact-node: needs reboot', 'subscriber'],
  ['drains and reboots', 'rebooting'],
  ['still applying', 'applying'],
  ['not connected', 'absent'],
  ['files /srv/needs reboot: changed on the node', 'differs'],
  ['', 'differs'],
])('reads %j as %s', (text, code) => {
  const reason = reasonIn(text);
  expect(reason.code).toBe(code);
  expect(text.endsWith(textOf(reason))).toBe(true);
  expect(isFailure(reason)).toBe(text.includes(': failed'));
});

it('keeps a detail as it is', () => {
  expect(textOf({ code: 'failed', detail: "$& $' %" })).toBe("failed: $& $' %");
});

it.each([
  ['files /a: failed: the check has ended with status 1', ': swordfish'],
  ['files /a: failed', ': swordfish'],
  ['files /a', ': swordfish: the policy does not manage packages'],
  ['files /a: left out', ': swordfish'],
  ['services a.service: failed: the unit does not run', ': swordfish'],
  ['services a.service: failed: the unit did not reload', ': swordfish'],
  ['services pact-node.service: failed: the change has cut the node off, so it has gone back', ': swordfish'],
  ['packages a: is not installed: the policy does not manage packages', ''],
  ['the hook health has ended with status 1', '\nswordfish'],
  ['cannot reboot', '\nswordfish'],
  ['', 'not connected: swordfish'],
])('keeps %j, and hides %j', (summary, output) => {
  expect(summaryOf(summary + output)).toBe(summary);
});
