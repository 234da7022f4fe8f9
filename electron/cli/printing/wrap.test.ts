import { expect, it } from 'vitest';
import { wrapLine } from './wrap.ts';

it('a long line wraps at spaces, and continues at the indentation of its text', () => {
  expect(wrapLine('  - node-2 has not answered for 12 s, so writes stop', 32)).toEqual([
    '  - node-2 has not answered for',
    '    12 s, so writes stop',
  ]);
  expect(wrapLine('  next:      Free some space on the disk.', 30)).toEqual([
    '  next:      Free some space',
    '             on the disk.',
  ]);
});

it.each([
  ['To start the node: ', 'synod --state /tmp/a node start node-1 --cluster orders', ''],
  ['To confirm: ', "npm run synod -- cluster restart orders --why 'Slow. Very slow, even' --yes", ''],
  ['First run ', 'synod cluster apply orders --yes', '. Then look at the status again.'],
  ['Run ', '"synod cluster stop-operation orders"', ' and try again later.'],
  ['Look at the output of ', '`smartctl -a /dev/vda | grep -i error`', ' on the host.'],
  ['Connect a client: ', 'eval "$(synod cluster access orders --env)"', ''],
  ['Run this on the host: ', 'sudo loginctl enable-linger deploy', ''],
])('wrapping keeps the command in "%s%s%s" on one line at every width', (before, command, after) => {
  for (let width = 20; width <= 100; width++) {
    const lines = wrapLine(before + command + after, width).map((line) => line.trimStart());
    expect(lines.filter((line) => line.includes(command))).toHaveLength(1);
    expect(lines.filter((line) => line.length > width && !line.includes(command))).toEqual([]);
    expect(lines.join(' ')).toBe(before + command + after);
  }
});

it('wrapping never breaks a line inside a timestamp', () => {
  expect(wrapLine('It began at 2026-01-31 14:02:11 +01:00.', 30)).toEqual([
    'It began at',
    '2026-01-31 14:02:11 +01:00.',
  ]);
});

it('wrapping keeps the trailing space of a prompt', () => {
  expect(wrapLine('Writes stop. Do it? [yes/no] ', 20)).toEqual(['Writes stop. Do it?', '[yes/no] ']);
});

it.each([
  '  SYNOD_STATE=/tmp/synod-demo-a1b2c3/state synod cluster status',
  '  ETCDCTL_API=3 etcdctl --endpoints https://127.0.0.1:2379,https://127.0.0.1:2380 --cacert /tmp/ca.pem endpoint status',
])('wrapping keeps a command on one line with its environment variables: %s', (command) => {
  expect(wrapLine(command, 40)).toEqual([command]);
});
