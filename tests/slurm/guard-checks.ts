/** The guard covers every file of the controller, however it is loaded. Each check starts with a running and a held job. */
import assert from 'node:assert/strict';
import { eventually } from '../cluster/processes.ts';
import { CONFIG, file, PARTITION, type SlurmSite } from './site.ts';

const DROPS = /would drop 2 of its jobs/u;
const UNKNOWN = /cannot tell .* --accept-loss unit:slurmctld\.service/u;
const RECONFIGURE = 'run = ["scontrol", "reconfigure"]';
const NO_COMMAND = 'mode = "0644"';
const RENAMED = PARTITION.replace('=long', '=longer');

const own = (name: string, text: string, fields = NO_COMMAND): string =>
  file(`/etc/slurm/${name}`, `${text}\n`, fields);
const entry = (name: string, fields: string): string => `files."/etc/slurm/${name}" = { ${fields} }\n`;
const removal = (name: string): string => `remove.files = ["/etc/slurm/${name}"]\n`;

/** Lets the controller read whatever is in place, as an administrator can at any time. */
async function assertSurvivesReconfigure(site: SlurmSite): Promise<void> {
  await eventually(() => site.run('scontrol reconfigure'), 60_000);
  await site.assertKept();
}

async function assertRefused(site: SlurmSite, toml: string, reason: RegExp): Promise<void> {
  await site.assertRefused(toml, reason);
  await assertSurvivesReconfigure(site);
}

async function assertAccepted(site: SlurmSite, toml: string): Promise<void> {
  await site.apply(toml);
  await assertSurvivesReconfigure(site);
}

/** A DNS server for the names that begin with `dns`. */
const DNS_SERVER = `const socket = require("dgram").createSocket("udp4").bind(53, "127.0.0.53");
  socket.on("message", (query, from) => {
    const end = query.indexOf(0, 12) + 5;
    const found = query.includes("dns") && query[end - 3] === 1 ? 1 : 0;
    const address = found ? [192, 12, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 127, 0, 9, 9] : [];
    const reply = [query[0], query[1], 133, 128, 0, 1, 0, found, 0, 0, 0, 0, ...query.subarray(12, end), ...address];
    socket.send(Buffer.from(reply), from.port, from.address);
  })`;

export const GUARD_CHECKS: Readonly<Record<string, (site: SlurmSite) => Promise<void>>> = {
  async 'an included file is checked however it is loaded'(site) {
    const outer = own('test.conf', 'Include /etc/slurm/parts/long.conf');
    await site.apply(site.config(PARTITION, 'Include %c.conf') + outer + own('parts/long.conf', PARTITION));
    const signal = 'run = ["pkill", "-HUP", "-x", "slurmctld"]';
    for (const fields of [RECONFIGURE, signal, NO_COMMAND])
      await assertRefused(site, own('parts/long.conf', `${RENAMED} # ${fields}`, fields), DROPS);
    await assertAccepted(site, own('parts/long.conf', `${PARTITION} MaxTime=9-0`, RECONFIGURE));
    assert.match(await site.run('scontrol show partition long'), /MaxTime=9-00/u);
    await assert.rejects(site.rollOut(own('parts/long.conf', RENAMED, RECONFIGURE)), DROPS);
    await assertSurvivesReconfigure(site);
    await site.apply(own('parts/long.conf', RENAMED, RECONFIGURE), '--accept-loss=unit:slurmctld.service');
    await eventually(async () => assert.equal(await site.run('squeue -h -t RUNNING,PENDING'), ''));
  },

  async 'a topology in which the controller would refuse new jobs is refused'(site) {
    const topology = (nodes: string): string => own('topology.conf', `SwitchName=leaf Nodes=${nodes}`);
    await assertAccepted(site, topology('n1,n2'));
    for (const nodes of ['n1.example.org,n2.example.org', 'n2'])
      await assertRefused(site, topology(nodes), /would refuse new jobs for long,/u);
    await site.apply(topology('n2'), '--accept-loss=unit:slurmctld.service');
    await assertSurvivesReconfigure(site);
    await assert.rejects(site.run('sbatch -p long --wrap true'), /configuration is not available/u);
    await assertAccepted(site, site.config(PARTITION, `${PARTITION} MaxTime=9-0`));
    await assertAccepted(site, topology('n1'));
  },

  async 'a file that SlurmUser cannot read is refused'(site) {
    const part = (fields: string): string => own('long.conf', PARTITION, `${fields}, restart = "slurmctld"`);
    const include = site.config(PARTITION, 'Include long.conf');
    const unreadable = /runs as slurm, and could not read \/etc\/slurm\/long\.conf/u;
    await assertRefused(site, include + part('mode = "0600"'), unreadable);
    await site.assertPasses(include + part('mode = "0640", owner = "root:slurm"'));
    await assertRefused(site, part('mode = "0600"'), unreadable);
  },

  async 'the files of one change are checked together'(site) {
    const both = site.config(PARTITION, 'Include a.conf\nInclude z.conf');
    await site.apply(both + own('a.conf', PARTITION) + own('z.conf', ''));
    await assertAccepted(site, own('a.conf', '', RECONFIGURE) + own('z.conf', PARTITION));
    await assertAccepted(site, own('a.conf', PARTITION) + own('z.conf', '', RECONFIGURE));
    const failing = own('z.conf', PARTITION, 'check = ["false", "%s"]');
    await assertRefused(site, own('a.conf', '', RECONFIGURE) + failing, /another file of Slurm has failed/u);
    await assertAccepted(site, site.config() + removal('a.conf') + own('z.conf', ''));
    await site.run('[ ! -e /etc/slurm/a.conf ]');
  },

  async 'links, edits and removals are checked too'(site) {
    await site.run(`cd /etc/slurm; mkdir one two; ln -s one current; ln -s current/long.conf long.conf
      echo ${PARTITION} >one/long.conf; echo ${RENAMED} >two/long.conf`);
    await site.apply(site.config(PARTITION, 'Include long.conf'));
    await assertRefused(site, entry('current', 'link = "two"'), DROPS);
    await assertAccepted(site, entry('current', 'link = "two"') + own('two/long.conf', PARTITION));
    await assertRefused(site, removal('two/long.conf'), /would drop|cannot tell/u);
    await assertAccepted(site, entry('current', 'link = "one"'));
    const edit = (line: string): string =>
      entry('one/long.conf', `lines = ["${line}"], replaces = ["^PartitionName"]`);
    await assertRefused(site, edit(RENAMED), DROPS);
    await assertAccepted(site, edit(`${PARTITION} MaxTime=9-0`));
    await assertRefused(site, site.config(PARTITION, 'Include one/*.conf'), /could not read .*\*\.conf/u);
  },

  async 'the files next to slurm.conf are checked'(site) {
    await assertRefused(site, own('topology.conf', 'SwitchName=top Switches=none', RECONFIGURE), UNKNOWN);
    const topology = own('topology.conf', 'Include leaves.conf');
    await assertAccepted(site, topology + own('leaves.conf', 'SwitchName=leaf Nodes=n[1-2]'));
    await assertRefused(site, own('leaves.conf', 'SwitchName=leaf Typo=1'), UNKNOWN);
    await site.assertPasses(site.config('NodeName=n2\n') + own('leaves.conf', 'SwitchName=leaf Nodes=n1'));
  },

  async 'the guard gives its verdict without slurmdbd'(site) {
    const accounting = `AccountingStorageType=accounting_storage/slurmdbd AccountingStorageEnforce=associations
      AccountingStorageTRES=gres/gpu GresTypes=gpu PriorityType=priority/multifactor`;
    const check = 'pact-node hook restart /tmp/copy';
    await site.run(
      `{ cat ${CONFIG}; printf '%s\\n' ${accounting.replaceAll('\n', '')}; } >/tmp/copy; ${check}`,
    );
    await assert.rejects(site.run(`sed -i s/=long/=longer/ /tmp/copy; ${check}`), DROPS);
  },

  async 'the guard gives its verdict if node names come from DNS'(site) {
    await site.run(`systemd-run --quiet "$(find /usr/lib /opt -name node -type f | head -n 1)" -e '${DNS_SERVER}'
      echo nameserver 127.0.0.53 >/etc/resolv.conf`);
    await eventually(() => site.run('getent hosts dns100'));
    const nodes = 'NodeName=dns[1-100]\nCommunicationParameters=NoCtldInAddrAny\nNodeName=n2';
    await site.assertPasses(site.config('NodeName=n2', nodes), '--accept-loss=port');
    await site.run(`sed -i 's/^\\(passwd\\|group\\):.*/& nis [UNAVAIL=return]/' /etc/nsswitch.conf
      cp ${CONFIG} /tmp/copy; echo '# a comment' >>/tmp/copy; pact-node hook restart /tmp/copy`);
    await assert.rejects(
      site.run('sed -i s/=long/=longer/ /tmp/copy; pact-node hook restart /tmp/copy'),
      DROPS,
    );
  },
};
