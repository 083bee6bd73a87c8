/** Records the state of a node with the system's own tools. */
import { MANAGER } from '../cluster/systems.ts';
import type { TestNode } from './node.ts';

/** Facts by name, such as `file /etc/motd` or `unit cron.service`. */
export type NodeRecord = ReadonlyMap<string, string>;

const FOLDERS = '/etc /srv /opt /mnt /root /home /usr/local /usr/lib/systemd/system /run/systemd/system';
/** Their lines can change places, and the tools leave backups and locks. */
const ACCOUNT_FILES = String.raw`/etc/\(passwd\|group\|g?shadow\|sub[ug]id\|\.pwd\)[^/]*`;
/** pact-node's own notes change with each entry. */
const FIND = `find ${FOLDERS} '(' -path /etc/pact/state -o -path /etc/pact/version -o -regex '${ACCOUNT_FILES}' ')' -prune -o`;

/** For each kind of fact, a command and the pattern of a name and a value in its output. */
const SOURCES: Readonly<Record<string, readonly [string, RegExp]>> = {
  file: [`${FIND} -printf '%p\\t%y %m %U:%G %l\\n'`, /^(?<name>.*)\t(?<value>.*)$/gmu],
  content: [`${FIND} -type f -exec md5sum {} +`, /^(?<value>\w+) {2}(?<name>.*)$/gmu],
  user: ['getent passwd', /^(?<name>.*?):x:(?<value>.*)$/gmu],
  group: ['getent group', /^(?<name>.*?):x:(?<value>.*)$/gmu],
  shadow: ['cut -d: -f1,2,8 /etc/shadow', /^(?<name>.*?):(?<value>.*)$/gmu],
  package: [
    MANAGER === 'apt'
      ? "dpkg-query --show --showformat '${Package} ${db:Status-Status} ${Version}\\n'"
      : "rpm --query --all --queryformat '%{NAME} installed %{VERSION}\\n'",
    /^(?<name>\S+) (?<value>.*)$/gmu,
  ],
  unit: [
    'systemctl list-units --plain --no-legend --full --type=service,socket,timer,path,mount,automount',
    /^(?!pact-node\.)(?<name>\S+) +(?<value>\S+ +\S+)/gmu,
  ],
  loaded: ["grep -r '' /run/site", /^\/run\/site\/(?<name>.*)\/loaded:(?<value>.*)$/gmu],
  mount: [
    'findmnt --raw --noheadings --output TARGET,SOURCE,FSTYPE,OPTIONS',
    /^(?<name>\S+) (?<value>.*)$/gmu,
  ],
  route: ['ip -4 route show table all', /^(?<name>.+?) *$/gmu],
  sysctl: ["sysctl --all --pattern '^net[.](core|ipv4)[.]'", /^(?<name>\S+) = (?<value>.*)$/gmu],
  rules: ['nft --stateless list ruleset', /^table (?<name>[^{]*) \{(?<value>[^]*?)^\}/gmu],
};
const SEPARATOR = '=====';

/** The links in /etc/systemd/system show which units are enabled or masked. */
export async function recordOf(node: TestNode): Promise<NodeRecord> {
  const sources = Object.entries(SOURCES);
  const outputs = (await node.run(sources.map(([, [script]]) => script).join(`\necho ${SEPARATOR}\n`))).split(
    SEPARATOR,
  );
  const record = new Map<string, string>();
  for (const [at, [kind, [, pattern]]] of sources.entries()) {
    for (const { groups: { name = '', value = 'present' } = {} } of (outputs[at] ?? '').matchAll(pattern)) {
      const [key, text] = [`${kind} ${name}`, value.replace(/\s+/gu, ' ').trim()];
      // One path can have several mounts.
      record.set(key, [record.get(key) ?? [], text].flat().join(' below '));
    }
  }
  return record;
}

/** Returns a line for each of the named facts that differs. */
export function differences(
  expected: ReadonlyMap<string, string | undefined>,
  found: NodeRecord,
  names: Iterable<string> = [...expected.keys(), ...found.keys()],
): string[] {
  return [...new Set(names)]
    .filter((name) => expected.get(name) !== found.get(name))
    .map((name) => `${name}: expected ${expected.get(name) ?? 'none'}, found ${found.get(name) ?? 'none'}`);
}
