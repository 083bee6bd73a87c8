/** A line such as `ann@1 set kernel …`: a person runs `pact-journal` against the member at this position. */
import { existsSync, readFileSync } from 'node:fs';
import { ADMINISTRATORS, markersIn, ROLES } from '../names.ts';
import { demand, type Ledger } from '../promises/ledger.ts';
import type { Entry } from '../promises/model.ts';
import { observe, observeRegistry, tagOf } from '../promises/observe.ts';
import { checkPlan, type Effect } from '../promises/plans.ts';
import { checkPublic } from '../promises/secrecy.ts';
import type { Views } from '../promises/views.ts';
import { rowsOf, type Result } from '../site/site.ts';
import { follow } from './rollouts.ts';
import { itemAt, type Outcome, type Run } from './step.ts';

const PLAN_ATTEMPTS = 3;
const WITH_PLAN = /^(?:set|unset|apply|rollback|promote|group (?:set|remove)|node (?:assign|reset|adopt)) /u;
const WITH_MESSAGE = /^(?:policy set|node remove) /u;
const READING =
  /^(?:log|show|diff|history|blame|get|file|export|boot|timeline|status|\w+ (?:list|status|show))\b/u;

/** Returns the hashes of the contents that a node has had, and that none receives now. Without such a content, it returns all. */
function unusedContents({ contents, present, views }: Ledger): readonly string[] {
  const markersOf = (all: Views): readonly string[] =>
    [...all.values()].flatMap((view) =>
      [...view.values()].flatMap(({ text }) => markersIn(text.slice(0, 100))),
    );
  const [ever, now] = [new Set([...views.values()].flatMap(markersOf)), markersOf(present)];
  const unused = [...contents].filter(([, text]) =>
    markersIn(text).some((each) => ever.has(each) && !now.includes(each)),
  );
  return (unused.length > 0 ? unused : [...contents]).map(([hash]) => hash);
}

/** Replaces the variables of a script. `$entry3` is the third entry before the newest. Returns undefined if one has no value. */
function expand({ ledger, site }: Run, word: string): string | undefined {
  const { model } = ledger;
  const [variable, name = '', position = ''] = /\$([a-z]+)(\d*)/u.exec(word) ?? [];
  if (variable === undefined) return word;
  const values: Record<string, Iterable<string | number>> = {
    dir: [site.folder],
    entry: [...model.entries.keys()].reverse(),
    request: [...model.requests].reverse(),
    rollout: [...model.rollouts.keys()].map((id) => `rollout-${id}`),
    failed: model.failed.toReversed(),
    emergency: model.emergencies,
    content: name === 'content' ? unusedContents(ledger) : [],
    member: site.running,
  };
  const value = itemAt([...(values[name] ?? [])], position);
  return value === undefined ? undefined : word.replace(variable, () => String(value));
}

const optionIn = (args: readonly string[], name: string): string | undefined =>
  args.find((word) => word.startsWith(`--${name}=`))?.slice(name.length + 3);

/** Returns the value that `set` gives to a sysctl or a file. A content that replaces or overrides a secret is secret too. */
function valueOf(ledger: Ledger, args: readonly string[]): string | undefined {
  const { contents, model, secrets } = ledger;
  const [text, path] = [optionIn(args, 'content'), optionIn(args, 'from')];
  if (args[1] === 'kernel') return args[3];
  if (text === undefined)
    return path !== undefined && existsSync(path)
      ? ledger.remember(readFileSync(path, 'utf8'), args.includes('--secret'))
      : undefined;
  const isSecretIn = (scopes: readonly string[]): boolean =>
    markersIn(contents.get(String(model.valueIn(scopes, `files ${args[2] ?? ''}`)).slice(0, 71)) ?? '').some(
      (each) => secrets.has(each),
    );
  const chains = optionIn(args, 'node')
    ?.split(',')
    .map((node) => model.scopesOf(node)) ?? [args];
  // A rollout can end between the last look at the log and this command.
  const inherits = !args.includes('--no-secret') && model.rollouts.size === 0 && chains.some(isSecretIn);
  return ledger.remember(`${text}\n`, args.includes('--secret') || inherits);
}

async function planOf({ ledger, site }: Run, args: readonly string[]): Promise<Effect | undefined> {
  const question = args[1] === 'approve' ? ['show', args[2] ?? '', '--effect'] : [...args, '--plan'];
  // On an overloaded host, a plan can say that it has left nodes out. The last one is compared in any case.
  for (let attempt = 1; ; attempt += 1) {
    const result = await site.run(['--json', ...question]);
    checkPublic(ledger, 'a plan', result.output);
    const effect = rowsOf<{ effect?: Effect }>(result)[0]?.effect;
    if (attempt === PLAN_ATTEMPTS || (effect?.omitted ?? []).length === 0) return effect;
  }
}

/** Compares a plan with the nodes, if its change is now in effect and is the only one. */
async function comparePlan(run: Run, effect: Effect, length: number): Promise<void> {
  const { ledger } = run;
  if (ledger.model.rollouts.has(length)) await follow(run, ['scripted', 'healthy']);
  const [first, ...later] = ledger.model.entries.slice(length);
  const before = ledger.views.get(length);
  if (
    first === undefined ||
    before === undefined ||
    first.entry_type === 'PendingApproval' ||
    first.expires !== undefined
  )
    return;
  const isComplete = first.rollout === undefined || later.at(-1)?.rollout?.step === 'complete';
  if (
    isComplete &&
    later.every(
      (each) =>
        each.rollout?.id === length || (each.entry_type === 'Commit' && tagOf(each) === `step-${run.line}`),
    )
  )
    checkPlan(ledger, effect, before);
}

interface Sent {
  /** The rollouts that were open before the command. */
  readonly open: ReadonlySet<number>;
  readonly tag: string;
  readonly value: string | undefined;
}

function checkReceipt(ledger: Ledger, result: Result, { open, tag, value }: Sent): void {
  const [receipt] = rowsOf<{ sequence?: number | null; index?: number; rollout?: string }>(result);
  if (typeof receipt?.sequence !== 'number') return;
  const entry: Entry | undefined = ledger.model.entries[receipt.sequence];
  // A change that an open rollout already has writes nothing, and its receipt names that rollout.
  const isRepeated =
    receipt.rollout !== undefined && receipt.index === undefined && open.has(receipt.sequence);
  const isThere =
    entry !== undefined &&
    (isRepeated || tagOf(entry) === tag) &&
    JSON.stringify(entry).includes(`"${value ?? ''}`);
  demand(isThere, `an acknowledged change is not in the log: ${result.stdout}`);
  ledger.count('receipts');
}

/** Notes what a successful command has promised. */
function acknowledge(
  ledger: Ledger,
  [noun, verb, name = '', ...options]: readonly string[],
  length: number,
): void {
  if (verb === 'encrypt') ledger.keys.set(name, ledger.length);
  if (verb === 'erase' && ledger.length > length)
    for (const marker of markersIn(ledger.contents.get(name) ?? '')) ledger.erased.set(marker, ledger.length);
  if (verb === 'revoke' && ledger.length > length) ledger.revoked.set(name, ledger.length);
  if (verb === 'decommission') ledger.decommissioned.set(name, ledger.length);
  if (noun === 'op' && verb === 'record')
    ledger.records.set(optionIn([name, ...options], 'detail') ?? '', ledger.length);
}

function checkAnswer({ ledger, site }: Run, person: string, { code, output, stdout }: Result): void {
  // Administrators can ask for a secret, but must not get one in a warning or a refusal, such as a conflict.
  checkPublic(
    ledger,
    'a message of a command',
    code === 0 ? output.slice(0, output.length - stdout.length) : output,
  );
  if (!ADMINISTRATORS.includes(person))
    checkPublic(ledger, 'an answer to a caller without the right', output);
  demand(code !== 5, `a command reports damage: ${output}`);
  demand(
    !/internal error|assertion failed|TypeError|Cannot read prop/iu.test(output),
    `a command meets a bug: ${output}`,
  );
  demand(
    code !== 0 || !ledger.revoked.has(person) || site.lagging !== undefined,
    `a revoked user has access: ${person}`,
  );
}

const observeAfter = (run: Run, verb: string | undefined): Promise<void> =>
  verb === 'register' || verb === 'decommission'
    ? observeRegistry(run, verb === 'decommission')
    : observe(run);

/** The word `planned` before a change compares its plan with the result. */
export async function command(run: Run, [who = '', ...words]: readonly string[]): Promise<Outcome> {
  const { ledger, site } = run;
  const [person = '', position] = who.split('@');
  const args = words.filter((word) => word !== 'planned').map((word) => expand(run, word));
  const exists = person === 'root' || person in ROLES || existsSync(site.path('certs', `user-${person}`));
  if (!exists || !args.every((word) => word !== undefined)) return 'skipped';
  const [text, tag, { length }] = [args.join(' '), `step-${run.line}`, ledger];
  const value = args[0] === 'set' ? valueOf(ledger, args) : undefined;
  const isTagged = WITH_PLAN.test(text) || WITH_MESSAGE.test(text);
  const effect = words[0] === 'planned' ? await planOf(run, args) : undefined;
  const isRead = READING.test(text) || args.includes('--plan');
  const open = new Set(ledger.model.rollouts.keys());
  const result = await site.run(
    [...args, ...(isRead ? [] : ['--json']), ...(isTagged ? ['-m', tag] : [])],
    person,
    site.memberAt(position),
  );
  checkAnswer(run, person, result);
  if (args[1] === 'register') ledger.decommissioned.clear();
  const isRefused = result.code === 2 || result.code === 4;
  if (isRefused || isRead) ledger.refused.add(tag);
  if (isRead) return 'checked';
  if (isRefused) return 'refused';
  await observeAfter(run, args[1]);
  if (result.code !== 0) return 'unknown';
  if (isTagged) checkReceipt(ledger, result, { open, tag, value });
  acknowledge(ledger, args, length);
  if (effect !== undefined) await comparePlan(run, effect, length);
  return 'done';
}
