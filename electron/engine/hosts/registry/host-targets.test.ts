import { expect, it, onTestFinished, vi } from 'vitest';
import { onBehalfOf, connectedCallers } from '../../state/computer/caller.ts';
import type { StoredHost } from '../../state/store/records.ts';
import * as words from '../ssh/config/words.ts';
import { localSshConfigEnvironment } from '../ssh/config/world.ts';
import { SshTargetResolver, type SshTargetResolverOptions } from './host-targets.ts';

const block = (at: number) => `Host db${at}-a db${at}-a.*\n HostName 127.0.0.1\n Port ${1000 + at}\n`;
const file = (at: number) => `/home/.ssh/hosts/${at}`;

/** For each way to arrange hosts: the main file, and the included file of each host. */
const layouts: Record<string, (all: number[]) => readonly [main: string, included: (at: number) => string]> = {
  'one file': (all) => [all.map(block).join(''), () => ''],
  'a file each, by a pattern': () => ['Include hosts/*\n', block],
  'a file each, by name': (all) => [all.map((at) => `Include ${file(at)}\n`).join(''), block],
  'a file within each block': (all) => [
    all.map((at) => `Host db${at}-a\n Include ${file(at)}\n`).join(''),
    (at) => `Port ${1000 + at}\n`,
  ],
};

/** Counts the files and folders that are read, and the lines that are split into words. */
async function workFor(layout: string, hosts: number): Promise<number> {
  const all = Array.from({ length: hosts }, (_, at) => at);
  const [main, included] = layouts[layout]?.(all) ?? ['', block];
  const files = new Map(all.map((at) => [file(at), included(at)]));
  const read = vi.fn(async (path: string) =>
    path === '/config' ? `${main}Host *\n User ops\n` : (files.get(path) ?? null),
  );
  const glob = vi.fn(async (pattern: string) => (pattern.endsWith('*') ? [...files.keys()] : [pattern]));
  const listHosts = vi.fn(() => []);
  const split = vi.spyOn(words, 'splitSshConfigArguments');
  split.mockClear();
  const world = localSshConfigEnvironment({ home: '/home', files: [{ path: '/config', kind: 'user' }], read, glob });
  const options = { world, store: { listHosts } } as unknown as SshTargetResolverOptions;
  const { readable: listed } = await new SshTargetResolver(options).listConfigured();
  expect(listed.map(({ alias, user, port }) => [alias, user, port])).toEqual(
    all.map((at) => [`db${at}-a`, 'ops', 1000 + at]),
  );
  expect(listHosts).toHaveBeenCalledOnce();
  expect(split.mock.calls.length).toBeGreaterThan(hosts);
  return read.mock.calls.length + glob.mock.calls.length + split.mock.calls.length;
}

it.for(Object.keys(layouts))('listing ten times the SSH hosts takes at most ten times the work: %s', async (layout) => {
  expect(await workFor(layout, 200)).toBeLessThanOrEqual(10 * (await workFor(layout, 20)));
});

it('a CLI command keeps using the SSH configuration from when it listed the hosts, while the app and other commands see later edits', async () => {
  let text = 'Host db\n Port 1\n HostKeyAlias first\n';
  const read = async (path: string) => (path === '/config' ? text : null);
  const world = localSshConfigEnvironment({ home: '/home', files: [{ path: '/config', kind: 'user' }], read });
  const options = { world, knownHostsPath: '/nowhere', store: { listHosts: () => [] } };
  const targets = new SshTargetResolver(options as unknown as SshTargetResolverOptions);
  const host = { hostId: 'h-a', alias: 'db', address: '127.0.0.1', auth: { kind: 'default' } } as StoredHost;
  const callers = [false, true, false].map((isConsole) => ({ isConsole, canAnswer: false, environment: {} }));
  for (const caller of callers) connectedCallers.add(caller);
  onTestFinished(() => connectedCallers.clear());
  for (const caller of callers.slice(0, 2)) await onBehalfOf(caller, () => targets.listConfigured());
  text = 'Host db\n Port 2\n HostKeyAlias second\n';
  const poll = async () => `${(await targets.resolve('db')).port} ${(await targets.of(host)).hostKeyAlias}`;
  const seen = await Promise.all(callers.map((caller) => onBehalfOf(caller, poll)));
  expect(seen).toEqual(['1 first', '2 second', '2 second']);
});
