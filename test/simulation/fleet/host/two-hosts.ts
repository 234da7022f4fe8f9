/** Plays one story on a real SSH host and on a simulated one, and notes what each shows. */
import { globSync, lstatSync, mkdtempSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type HostPaths, hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { HostShellScript } from '../../../../electron/engine/hosts/port/script.ts';
import type { HostSession, HostRunOptions } from '../../../../electron/engine/hosts/port/transport.ts';
import { SshError } from '../../../../electron/engine/hosts/ssh/basics/ssh-error.ts';
import type { StoredHost } from '../../../../electron/engine/state/store/records.ts';
import { SimulatedNodes } from '../node/nodes.ts';
import { VirtualTime } from '../virtual/virtual-time.ts';
import { SimulatedHosts } from './hosts.ts';

export interface Failed {
  readonly kind: string;
  readonly exitCode: number | null;
}

export interface Stage {
  readonly home: string;
  readonly place: HostPaths;
  readonly session: HostSession;
  /** Runs the script, and notes its output or failure, and the files that it leaves. */
  readonly run: <Input, Output>(
    script: HostShellScript<Input, Output>,
    input: Input,
    options?: HostRunOptions,
  ) => Promise<Output | Failed>;
  readonly note: (value: unknown) => void;
}

export type Story = (stage: Stage) => Promise<void>;

/** What differs between any two hosts or runs. */
const INCIDENTAL = new Set([
  'changedAtUnixSeconds',
  'identities',
  'group',
  'leftSeconds',
  'bytes',
  'freedBytes',
  'firewalls',
]);
const HOST_LINES = /^ {2}"(bootId|expiresUptimeSeconds)": .*\n/gm;

async function play(story: Story, on: { home: string; user: string; session: HostSession; files: () => string[] }) {
  const { home, user, session, files } = on;
  const notes: unknown[] = [];
  const plain = (key: string, value: unknown) => {
    if (INCIDENTAL.has(key)) return undefined;
    if (value instanceof Map) return [...value].sort(([a], [b]) => (a < b ? -1 : 1));
    if (value instanceof Set) return [...value];
    if (typeof value !== 'string') return value;
    return value === user
      ? 'the login'
      : value
          .replaceAll(home, '~')
          .replace(HOST_LINES, '')
          .replace(/\d+ MiB/g, 'some MiB');
  };
  const note = (value: unknown) => void notes.push(JSON.parse(JSON.stringify(value, plain)));
  const run: Stage['run'] = async (script, input, options) => {
    const output = await session.run(script, input, { ...script.limits, ...options }).catch((error: unknown) => {
      if (error instanceof SshError) return { kind: error.kind, exitCode: error.exitCode };
      throw error;
    });
    note({ script: script.name, output, files: files().sort() });
    return output;
  };
  await story({ home, place: hostPaths('home', home), session, run, note });
  return notes;
}

/** The host is this computer, and the story's home a new folder in `folder`. */
export function playOverSsh(story: Story, { folder, ...host }: { session: HostSession; user: string; folder: string }) {
  const home = mkdtempSync(join(folder, 'home-'));
  const shown = (path: string) => {
    const stat = lstatSync(path);
    const content = stat.isSymbolicLink()
      ? `-> ${readlinkSync(path)}`
      : stat.isFile()
        ? readFileSync(path, 'utf8')
        : '';
    return `${path} ${(stat.mode & 0o777).toString(8)} ${content}`;
  };
  const files = () =>
    globSync(['**', '.synod/**'], { cwd: home })
      .filter((name) => name !== '.')
      .map((name) => shown(join(home, name)));
  return play(story, { ...host, home, files });
}

/** `setUp` may change what happens to the calls. */
export async function playSimulated(story: Story, setUp?: (hosts: SimulatedHosts) => void) {
  const scheduler = new VirtualTimeScheduler(1);
  const time = new VirtualTime(scheduler);
  try {
    const world = { scheduler, random: scheduler.stream(1) };
    const hosts = new SimulatedHosts({ ...world, nodes: new SimulatedNodes(world) });
    const { name, address, home, user, files } = hosts.add('host');
    setUp?.(hosts);
    const transport = hosts.transportFor({ isAlive: () => true });
    transport.watch({ hostId: 'h-1', name, address } as StoredHost, () => undefined);
    const session = await time.finish(transport.open({ hostId: 'h-1', asRoot: false }));
    const shown = (path: string) => {
      const entry = files.entry(path);
      return `${path} ${entry?.mode.toString(8)} ${entry?.type === 'link' ? `-> ${entry.to}` : (files.text(path) ?? '')}`;
    };
    return await time.finish(play(story, { home, user, session, files: () => files.find(home).slice(1).map(shown) }));
  } finally {
    time.restore();
  }
}
