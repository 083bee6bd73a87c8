/** Contents that a store could change by accident, for the conformance suites. */
import type { SnapshotSection, SnapshotStore } from '../runtime/interfaces.ts';
import { ensure, ensureEqual } from './conformance-case.ts';

type Sections = readonly SnapshotSection[];

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const everyByte = (length: number): Uint8Array => new Uint8Array(length).map((_, at) => at);

/** Returns byte strings that a format based on text, lines or JSON could misread. */
export function unusualBytes(): readonly Uint8Array[] {
  const texts = [
    ...['', 'two\nlines', '\n', '\n\n', 'end\n', '\r\n', '\r', '\0', '\\n', '\u2028', '\ufeff{}', '3\nabc'],
    ...['{\n  "a": 1\n}', '{ "a": 1.0, "a": 2 }', '{}}', '{"record":{}}', '{"record_base64":"AA=="}'],
    ...['{"crc32c":"00000000","kind":"end","sections":0}', '{}\n{"kind":"close"}', `{${' '.repeat(1100)}}`],
  ];
  const notUtf8 = Uint8Array.of(0x7b, 0x22, 0xff, 0xc0, 0x22, 0x3a, 0x31, 0x7d);
  return [...texts.map(encode), notUtf8, new Uint8Array(1100), everyByte(300).subarray(7, 270), encode('')];
}

function openAndSealed(records: () => Iterable<Uint8Array>): Sections {
  return [
    { key: 'open', sealed: false, records },
    { key: 'sealed', sealed: true, records },
  ];
}

const ODD_KEYS = [
  '',
  ' ',
  'a\nb',
  '\0',
  '"\\',
  'a/../b',
  '__proto__',
  'k',
  'K',
  '\u{1f4be}',
  'k'.repeat(512),
];

/** Every store must return these unchanged. */
export const VALID_CONTENTS: Readonly<Record<string, () => Sections>> = {
  'records with any bytes': () => openAndSealed(unusualBytes),
  'many records, of which some have line breaks': () =>
    openAndSealed(function* () {
      for (let at = 0; at < 3000; at++) yield encode(`${at}${at % 2000 === 7 ? '\n' : ''}`.padEnd(400));
    }),
  'large records between small ones': () => {
    const records = [20, 1_200_000, 0, 128 * 1024 - 1, 128 * 1024, 20].map(everyByte);
    return openAndSealed(() => records);
  },
  'records in a buffer that the producer reuses': () =>
    openAndSealed(function* () {
      const buffer = new Uint8Array(200_000);
      for (const [at, size] of [5, 5, 200_000, 200_000, 5].entries()) yield buffer.fill(at).subarray(0, size);
    }),
  'only empty records': () => openAndSealed(() => ['', '', ''].map(encode)),
  'sections without records': () => openAndSealed(() => []),
  'no sections': () => [],
  'sections with the same bytes in different records': () =>
    [
      ['a\nb', 'c'],
      ['a', 'b\nc'],
      ['a', 'b', 'c'],
      ['a', 'b', 'c'],
    ].map((texts, at) => ({ key: `part/${at}`, sealed: true, records: () => texts.map(encode) })),
  'unusual section keys': () =>
    ODD_KEYS.map((key, at) => ({ key, sealed: at % 2 === 0, records: () => [encode(key)] })),
};

function only(key: unknown, sealed: boolean, record: unknown): SnapshotSection {
  return { key: key as string, sealed, records: () => [record as Uint8Array] };
}

/** A store may refuse these, but must not change them. */
export const DOUBTFUL_CONTENTS: Readonly<Record<string, Sections>> = {
  'a repeated open section': ['1', '2'].map((text) => only('twice', false, encode(text))),
  'a repeated sealed section': ['1', '2'].map((text) => only('twice', true, encode(text))),
  'a key that is too long': [only('k'.repeat(5000), false, encode('1'))],
  'a key that is not valid Unicode': [only('\ud800', false, encode('1'))],
  'a section without a key': [only(undefined, false, encode('1'))],
  'a record that is a string': [only('text', false, 'text')],
  'a record with elements larger than a byte': [only('numbers', true, Uint16Array.of(1000))],
};

/** Fails the case unless the latest snapshot of the store has exactly these sections. */
export async function ensureUnchanged(store: SnapshotStore, sections: Sections, when: string): Promise<void> {
  const stored = store.latest();
  ensure(stored !== undefined, `a snapshot ${when}`);
  let count = 0;
  for await (const { key, records } of store.load(stored)) {
    const section = sections[count++];
    ensure(section !== undefined, `only ${sections.length} sections ${when}`);
    ensureEqual(key, section.key, `the key of section ${count} ${when}`);
    const expected = section.records()[Symbol.iterator]();
    let position = 0;
    for await (const record of records) {
      const next = expected.next();
      const isSame =
        next.done !== true &&
        record.length === next.value.length &&
        record.every((byte, at) => byte === next.value[at]);
      ensure(isSame, `record ${position++} of section ${JSON.stringify(key)} is unchanged ${when}`);
    }
    ensure(
      expected.next().done === true,
      `more than ${position} records in section ${JSON.stringify(key)} ${when}`,
    );
  }
  ensureEqual(count, sections.length, `the number of sections ${when}`);
}
