/** Translates between the fields of the simulation and the items of the journal: files, accounts, mounts and kernel settings. */
import { hash } from 'node:crypto';
import type { BundleContent } from '@pact-journal/fleet/internal/testing';
import type { DeltaItem, JournalState, NewConfigEntry } from '@pact-journal/journal-state';
import { accountText } from '@pact-journal/journal-state/internal/commands';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { DRAIN_FIELDS, MOUNT_FIELDS, type FieldValues, type MachineValues } from './values.ts';

export const COMPUTE = 'compute';
const SERVER = 'nas:/';
const SHELLS = '/bin/';
const decoder = new TextDecoder();

interface Account {
  readonly shell?: string;
  readonly locked?: boolean;
}

export interface EntryWithContents {
  readonly entry: NewConfigEntry;
  /** The texts of its files, which must be stored first. */
  readonly contents: readonly string[];
}

const accountIn = (text: string | undefined): Account => JSON.parse(text || '{}') as Account;

export class SiteFields {
  readonly #fields: readonly string[];
  readonly #directory: string;
  /** By the stamps of their files. All values are in one virtual cluster, so most nodes share them. */
  readonly #read = new WeakMap<BundleContent['files'], Map<string, MachineValues>>();
  /** Equal values share one object. */
  readonly #byText = new Map<string, MachineValues>();

  /** `directory` has the fields that are plain files. */
  constructor(fields: readonly string[], directory: string) {
    this.#fields = fields;
    this.#directory = directory;
  }

  /** Returns the entry of a client that has just read the committed configuration. */
  declare(committed: JournalState, values: FieldValues): EntryWithContents {
    const items: Record<'files' | 'kernel' | 'mounts', Record<string, string | Partial<DeltaItem>>> = {
      files: {},
      kernel: {},
      mounts: {},
    };
    const fields: string[] = [];
    const contents: string[] = [];
    const addFile = (path: string, text: string): void => {
      contents.push(text);
      items.files[path] = `sha256:${hash('sha256', text)}`;
    };
    for (const [field, value] of Object.entries(values)) {
      const path = this.#pathOf(field);
      // Another source would need a reboot, but other options only need a drain.
      if (MOUNT_FIELDS.includes(field))
        items.mounts[`/${field}`] = {
          value: SERVER + field,
          spec: { fs_type: 'nfs', options: `comment=${value}`, read_only: false, source: SERVER + field },
        };
      else if (DRAIN_FIELDS.includes(field)) items.kernel[`vm.${field}`] = value;
      else if (field.includes('.')) {
        const edit = field.endsWith('.shell') ? { shell: SHELLS + value } : { locked: value === 'true' };
        const stored = committed.effectiveItem(vcluster(COMPUTE), 'files', path)?.value;
        const present = accountIn(stored ? decoder.decode(committed.fileContent(stored)) : undefined);
        fields.push(...Object.keys(edit));
        addFile(path, accountText({ ...present, ...edit }));
      } else addFile(path, value);
    }
    const intent = { base: committed.entryCount - 1, ...(fields.length > 0 && { fields }) };
    return { entry: aCommit(vcluster(COMPUTE), items, { intent }), contents };
  }

  /** Reads the values from the files that the member has selected for a node. */
  valuesIn({ files, header: { node } }: BundleContent): MachineValues {
    const byStamp = this.#read.get(files) ?? new Map<string, MachineValues>();
    this.#read.set(files, byStamp);
    const stamp = files.stamp(node);
    const values = byStamp.get(stamp) ?? this.#parse(files.files(node));
    byStamp.set(stamp, values);
    return values;
  }

  #pathOf(field: string): string {
    return field.includes('.')
      ? `/etc/pact/users/${field.slice(0, field.indexOf('.'))}`
      : `${this.#directory}/${field}`;
  }

  #parse(files: ReturnType<BundleContent['files']['files']>): MachineValues {
    const texts = new Map(
      files.map(({ content, path }) => [path, content instanceof Uint8Array ? decoder.decode(content) : '']),
    );
    const all = [...texts.values()].join('\n');
    const valueOf = (field: string): string | undefined => {
      if (MOUNT_FIELDS.includes(field))
        return new RegExp(`^Where=/${field}$[^]*?comment=([\\w.-]+)`, 'mu').exec(all)?.[1];
      if (DRAIN_FIELDS.includes(field)) return new RegExp(`^-vm\\.${field} = (.*)$`, 'mu').exec(all)?.[1];
      const text = texts.get(this.#pathOf(field));
      if (field.endsWith('.locked')) return String(accountIn(text).locked === true);
      return field.endsWith('.shell') ? accountIn(text).shell?.slice(SHELLS.length) : text;
    };
    const values = Object.fromEntries(
      this.#fields.map((field) => [field, valueOf(field) ?? '']),
    ) as MachineValues;
    const text = JSON.stringify(values);
    if (!this.#byText.has(text)) this.#byText.set(text, values);
    return this.#byText.get(text) ?? values;
  }
}
