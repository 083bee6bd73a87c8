/** Changes of units. image.ts has the units that they name. */
import { pick, type Random } from '../chaos/random.ts';
import { merged, type Declaration, type Edit, type Topic } from './declaration.ts';
import { daemonUnit, INSTALL } from './image.ts';

const UNITS = '/etc/systemd/system';
const STATES = ['enabled', 'disabled', 'masked'] as const;
const ONE_SHOT = '[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nRemainAfterExit=yes\n';
const PORTS = [1, 2, 3, 4];

/** New settings of a running daemon. */
function settings(random: Random, serial: number, name: string): Edit {
  const verb = pick(random, ['restart', 'restart', 'reload']);
  const word = pick(random, ['good', 'good', 'fatal', verb === 'restart' ? 'crash' : 'fatal']);
  return {
    quality: word === 'good' ? 'good' : 'bad',
    files: { [`/etc/site/${name}.conf`]: { content: `${word} ${serial}\n`, [verb]: name } },
    effects: { [`loaded ${name}`]: `${word} ${serial}` },
  };
}

/** A unit that adds a rule and a route. Only the same version of its unit file and script removes them. */
function gate(name: string, subnet: number, port: number, place: 'script' | 'unit'): Edit {
  const rule = 'chain door { type filter hook input priority 0; tcp dport $port drop; }';
  const script = `#!/bin/sh -e
port=${place === 'script' ? port : '$2'}
case $1 in
  start) nft "table inet ${name}$port { ${rule}; }"; ip route replace blackhole 10.${subnet}.$port.0/24 ;;
  stop) nft delete table inet ${name}$port; ip route delete 10.${subnet}.$port.0/24 ;;
esac
`;
  const argument = place === 'unit' ? port : '';
  const unit = `${ONE_SHOT}ExecStart=/opt/${name} start ${argument}\nExecStop=/opt/${name} stop ${argument}\n${INSTALL}`;
  return {
    files: {
      [`/opt/${name}`]: { content: script, mode: '0755', restart: name },
      [`${UNITS}/${name}.service`]: { content: unit, restart: name },
    },
    services: { [`${name}.service`]: 'enabled' },
    effects: Object.fromEntries(
      PORTS.map((each) => [
        `route blackhole 10.${subnet}.${each}.0/24`,
        each === port ? 'present' : undefined,
      ]),
    ),
  };
}

/** The settings of `solo` name no unit, so only the change that ends tells the node what to restart. */
export const STANDING_UNITS: Declaration = merged([
  gate('fence', 8, 1, 'script'),
  {
    files: {
      '/etc/site/solo.conf': { content: 'image\n' },
      '/etc/site/base.conf': { content: 'standing\n', restart: 'base' },
    },
    services: { 'declared.service': 'enabled', 'requires.service': 'enabled' },
  },
]);

export const UNIT_TOPICS: Readonly<Record<string, Topic>> = {
  restarts: (random, serial) => settings(random, serial, pick(random, ['solo', 'solo', 'looping'])),

  dependents: (random, serial) => settings(random, serial, 'base'),

  'missing-unit': (random, serial) => ({
    quality: 'bad',
    ...pick<Edit>(random, [
      { files: { '/etc/site/typo.conf': { content: `${serial}\n`, restart: 'typo' } } },
      { services: { 'unknown.service': 'enabled' } },
    ]),
  }),

  states: (random) => ({
    services: Object.fromEntries(
      [1, 2].map(() => [
        `${pick(random, ['busy', 'idle', 'started', 'stopped', 'hidden', 'declared'])}.service`,
        pick(random, STATES),
      ]),
    ),
  }),

  'required-unit': (random) => ({
    services: { 'pillar.service': pick(random, ['masked', 'disabled'] as const) },
    quality: 'either',
  }),

  conflicts: () => ({ services: { 'rival.service': 'enabled' }, quality: 'either' }),

  'drop-ins'(random, serial) {
    const relation = pick(random, ['After', 'Wants', 'Requires', 'BindsTo']);
    const isBad = random() < 0.3;
    const mistake = isBad ? pick(random, ['ExecStartPre=/bin/false\n', 'ExecStart=/bin/true\n']) : '';
    const content = `[Unit]\n${relation}=aide.service\n[Service]\nEnvironment=EXTRA=+${serial}\n${mistake}`;
    return {
      quality: isBad ? 'bad' : 'good',
      files: { [`${UNITS}/tuned.service.d/site.conf`]: { content, restart: 'tuned' } },
      effects: { 'loaded tuned': `default+${serial}` },
    };
  },

  'new-unit'(random, serial) {
    const word = pick(random, ['good', 'good', 'fatal', 'crash']);
    const content = daemonUnit(`${pick(random, ['After', 'Wants', 'Requires'])}=helper.service`);
    return {
      quality: word === 'good' ? 'good' : 'bad',
      files: {
        [`${UNITS}/fresh.service`]: { content, restart: 'fresh' },
        '/etc/site/fresh.conf': { content: `${word} ${serial}\n`, restart: 'fresh' },
      },
      services: { 'fresh.service': 'enabled' },
      effects: { 'loaded fresh': `${word} ${serial}` },
    };
  },

  'new-rules': (random) => gate('gate', 9, pick(random, PORTS), pick(random, ['script', 'unit'] as const)),

  'changed-rules': (random) =>
    gate('fence', 8, pick(random, PORTS), pick(random, ['script', 'unit'] as const)),

  sockets: (random) => ({ services: { [pick(random, ['listener.service', 'listener.socket'])]: 'enabled' } }),

  timers(random, serial) {
    const content = `[Timer]\nOnActiveSec=${serial}d\nUnit=chore.service\n[Install]\nWantedBy=timers.target\n`;
    return pick<Edit>(random, [
      { services: { 'chore.timer': pick(random, STATES) } },
      {
        services: { 'extra.timer': 'enabled' },
        files: { [`${UNITS}/extra.timer`]: { content, restart: 'extra.timer' } },
      },
    ]);
  },

  instances: (random) => ({
    services: { [`worker@${pick(random, ['image', 'new'])}.service`]: pick(random, STATES) },
  }),

  lockout: (random, serial) => ({
    quality: 'bad',
    files: {
      '/etc/site/wall.nft': {
        content: `# ${serial}\ntable inet wall { chain closed { type filter hook ${pick(random, ['input', 'output'])} priority 0; policy drop; }; }\n`,
      },
      [`${UNITS}/wall.service`]: {
        content: `${ONE_SHOT}ExecStart=nft -f /etc/site/wall.nft\nExecStop=nft delete table inet wall\n${INSTALL}`,
      },
    },
    services: { 'wall.service': 'enabled' },
  }),
};
