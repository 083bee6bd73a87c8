/** Fills in templates: files that contain names such as `{{node.name}}`. A node gets only its own values. */
import { closest } from 'fastest-levenshtein';
import { decodeUtf8, encodeUtf8 } from '../canonical.ts';
import { FILE_CONTENT_SIZE_BYTES_MAX } from '../limits.ts';
import { show } from '../parse/fields.ts';
import type { EffectiveItem } from '../view.ts';

/** Each file in this folder is a variable. Its content is the value, without the newline at the end. */
export const VARIABLES_FOLDER = '/etc/pact/variables/';

const NAMES = ['node.name', 'node.address', 'vcluster.name'] as const;

/** `{{variables.rack}}` is the content of the file `rack` in the folder for variables. */
const VARIABLE = /^variables\.([\w-]+)$/u;

/** The values of one node. Undefined if it has none. */
export interface TemplateValues extends Readonly<Record<(typeof NAMES)[number], string | undefined>> {
  /** Throws a `TemplateError` if a template must not contain this variable. */
  readonly variable: (name: string) => string | undefined;
}

/** A reason why a value cannot be used. */
export class TemplateError extends Error {}

/** A file, or the reason why there is none. */
export type FileResult = { readonly content: Uint8Array } | { readonly problem: string };

/** Matches `{{name}}`, and `{{` without an end on the same line. */
const PLACEHOLDER = /\{\{(?:([^{}\n]*)\}\})?/gu;
/** Matches a text without the spaces at its ends. */
const TRIMMED = /[^ \t](?:.*[^ \t])?/su;
const TOO_LARGE = `with its values, the template is larger than ${String(FILE_CONTENT_SIZE_BYTES_MAX)} bytes`;

/** Replaces all names by their values. */
export function renderTemplate(template: Uint8Array, values: TemplateValues): FileResult {
  let text: string;
  try {
    text = decodeUtf8(template);
  } catch {
    return { problem: 'a template must be text in UTF-8' };
  }
  let [filled, end] = ['', 0];
  const known = new Map<string | undefined, ReturnType<typeof valueOf>>();
  for (const { 0: placeholder, 1: given, index } of text.matchAll(PLACEHOLDER)) {
    if (filled.length + index - end > FILE_CONTENT_SIZE_BYTES_MAX) return { problem: TOO_LARGE };
    const result = known.get(given) ?? valueOf(given && (TRIMMED.exec(given)?.[0] ?? ''), values);
    if (typeof result !== 'string')
      return { problem: `line ${String(text.slice(0, index).split('\n').length)}: ${result.problem}` };
    known.set(given, result);
    filled += text.slice(end, index) + result;
    end = index + placeholder.length;
  }
  const content = encodeUtf8(filled + text.slice(end));
  return content.length > FILE_CONTENT_SIZE_BYTES_MAX ? { problem: TOO_LARGE } : { content };
}

function valueOf(given: string | undefined, values: TemplateValues): string | { readonly problem: string } {
  const known = NAMES.find((name) => name === given);
  const variable = VARIABLE.exec(given ?? '')?.[1];
  if (known === undefined && variable === undefined) return { problem: unknown(given) };
  try {
    const value = known === undefined ? values.variable(variable ?? '') : values[known];
    return value ?? { problem: `the node has no value for {{${String(given)}}}` };
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    return { problem: error.message };
  }
}

function unknown(given: string | undefined): string {
  if (given === undefined) return 'there is no }} after {{ on this line';
  return `{{${show(given).slice(1, -1)}}} is not a known name; did you mean {{${closest(given.slice(0, 64), [...NAMES])}}}?`;
}

const ANY_VALUES: TemplateValues = {
  'node.name': '',
  'node.address': '',
  'vcluster.name': '',
  variable: () => '',
};

/** Returns what is wrong with a template for every node, or undefined. */
export function templateProblem(template: Uint8Array): string | undefined {
  if (template.length > 2 * FILE_CONTENT_SIZE_BYTES_MAX) return TOO_LARGE;
  const result = renderTemplate(template, ANY_VALUES);
  return 'problem' in result ? result.problem : undefined;
}

/** An IP address. The value can have a prefix length and more addresses after it. */
const ADDRESS = /(?:^|\s)ip6?=([0-9a-f.:]{2,45})(?:\/\d{1,3})?(?:[\s,]|$)/iu;
const PRIMARY = /(?:^|\s)primary=yes(?:\s|$)/u;

/**
 * Returns the IP address in `ip=` or `ip6=` of the interface with `primary=yes`. Without such an interface, returns the first
 * address of any interface. `network`: the interfaces of the node, sorted by name.
 */
export function addressIn(network: ReadonlyMap<string, EffectiveItem>): string | undefined {
  const values = Array.from(network.values(), ({ value }) => value ?? '');
  const primary = values.filter((value) => PRIMARY.test(value));
  for (const value of primary.length > 0 ? primary : values) {
    const address = ADDRESS.exec(value)?.[1];
    if (address !== undefined) return address;
  }
  return undefined;
}
