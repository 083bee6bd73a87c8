/** A naive model of systemd and of the other programs of a node, on the files of a folder. */
import fs from 'node:fs';
import type { ProgramResult } from '../../src/system/programs.ts';

const [ETC, LIB] = ['/etc/systemd/system', '/usr/lib/systemd/system'];
const WANTS = `${ETC}/multi-user.target.wants`;

const result = (stdout = '', status = 0): ProgramResult => ({ status, stdout, output: stdout });

/**
 * A unit loads /etc/NAME.conf when it starts or reloads. With `ExecStop=`, it leaves a rule behind unless it stops while its
 * unit file is there. `Requires=` names at most one unit.
 */
export class ModelSystemd {
  readonly #root: string;
  /** The settings that each running unit has loaded. */
  readonly running = new Map<string, string>();
  readonly rules = new Set<string>();
  /** Each start and reload. */
  readonly loads: string[] = [];

  constructor(root: string) {
    this.#root = root;
  }

  run(program: string, args: readonly string[]): ProgramResult {
    const [verb = '', ...units] = args.filter((word) => !word.startsWith('-'));
    if (program === 'compile') return this.#compile();
    if (program === 'umount') return this.#mount(verb, false);
    if (program !== 'systemctl') return result('', 127);
    if (verb === 'show') return result(units.map((unit) => this.#show(unit)).join('\n'));
    if (verb === 'is-enabled') return result(units.map((unit) => this.#fileState(unit)).join('\n'));
    if (verb === 'list-units')
      return result(Array.from(this.running.keys(), (unit) => `${unit} loaded active running\n`).join(''));
    return result('', units.map((unit) => this.#control(verb, unit)).includes(false) ? 1 : 0);
  }

  #read(path: string): string | undefined {
    return fs.existsSync(this.#root + path) ? fs.readFileSync(this.#root + path, 'utf8') : undefined;
  }

  #target(path: string): string | undefined {
    const stat = fs.lstatSync(this.#root + path, { throwIfNoEntry: false });
    return stat?.isSymbolicLink() ? fs.readlinkSync(this.#root + path) : undefined;
  }

  #text(unit: string): string | undefined {
    if (this.#target(`${ETC}/${unit}`) === '/dev/null') return undefined;
    return this.#read(`${ETC}/${unit}`) ?? this.#read(`${LIB}/${unit}`);
  }

  #setting(unit: string, name: string): string {
    return new RegExp(`^${name}=(.*)`, 'mu').exec(this.#text(unit) ?? '')?.[1] ?? '';
  }

  #fileState(unit: string): string {
    if (this.#target(`${ETC}/${unit}`) === '/dev/null') return 'masked';
    if (this.#text(unit) === undefined) return 'not-found';
    return this.#target(`${WANTS}/${unit}`) === undefined ? 'disabled' : 'enabled';
  }

  #dependents(unit: string): string[] {
    return [...this.running.keys()].filter((other) => this.#setting(other, 'Requires') === unit);
  }

  #show(unit: string): string {
    const state = this.#fileState(unit);
    return Object.entries({
      Id: unit,
      LoadState: state.endsWith('abled') ? 'loaded' : state,
      ActiveState: this.running.has(unit) ? 'active' : 'inactive',
      UnitFileState: state,
      NRestarts: 0,
      Requires: this.#setting(unit, 'Requires'),
      RequiredBy: this.#dependents(unit).join(' '),
      ExecStop: this.#setting(unit, 'ExecStop'),
    })
      .map((property) => `${property.join('=')}\n`)
      .join('');
  }

  #start(unit: string): boolean {
    const required = this.#setting(unit, 'Requires');
    if (this.running.has(unit)) return true;
    if (this.#text(unit) === undefined || (required !== '' && !this.#start(required))) return false;
    if (this.#setting(unit, 'ExecStop') !== '') this.rules.add(unit);
    if (unit.endsWith('.mount')) this.#mount(this.#setting(unit, 'Where'), true);
    this.#load(unit);
    return true;
  }

  #load(unit: string): void {
    this.loads.push(unit);
    this.running.set(unit, this.#read(`/etc/${unit.replace('.service', '')}.conf`) ?? 'default');
  }

  /** Returns the units that have stopped. */
  #stop(unit: string): string[] {
    const others = this.#dependents(unit).flatMap((other) => this.#stop(other));
    if (this.#setting(unit, 'ExecStop') !== '') this.rules.delete(unit);
    return this.running.delete(unit) ? [unit, ...others] : others;
  }

  #control(verb: string, unit: string): boolean {
    const at = (path: string) => `${this.#root}${path}/${unit}`;
    if (verb === 'start') return this.#start(unit);
    if (verb === 'restart') return [unit, ...this.#stop(unit)].every((each) => this.#start(each));
    if (verb === 'stop') this.#stop(unit);
    if (verb === 'reload-or-restart') this.#load(unit);
    if (verb === 'mask') fs.symlinkSync('/dev/null', at(ETC));
    if (verb === 'disable' || verb === 'enable') fs.rmSync(at(WANTS), { force: true });
    if (verb === 'enable') {
      fs.mkdirSync(this.#root + WANTS, { recursive: true });
      fs.symlinkSync(`${fs.existsSync(at(ETC)) ? ETC : LIB}/${unit}`, at(WANTS));
    }
    return true;
  }

  #mount(point: string, isUp: boolean): ProgramResult {
    const line = `tmpfs ${point} tmpfs rw 0 0\n`;
    const others = (this.#read('/proc/self/mounts') ?? '').replace(line, '');
    fs.writeFileSync(`${this.#root}/proc/self/mounts`, isUp ? others + line : others);
    if (isUp) fs.mkdirSync(this.#root + point, { recursive: true });
    return result();
  }

  /** Stands for a program that derives one file from another. */
  #compile(): ProgramResult {
    const source = this.#read('/srv/source');
    if (source === undefined) fs.rmSync(`${this.#root}/srv/compiled`, { force: true });
    else fs.writeFileSync(`${this.#root}/srv/compiled`, source);
    return result();
  }
}
