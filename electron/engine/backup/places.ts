/** The places where scheduled backups are: folders on hosts or on this computer, and S3. Each can be listed and read. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { finished, pipeline } from 'node:stream/promises';
import { type BackupJob, jobLine, type ReachedStore } from '../../../cluster-node/contract/backup-jobs.ts';
import { type BackupNote, NOTE_ENDING, noteIn } from '../../../cluster-node/contract/backups.ts';
import { hostPlace, type PlaceName, SYSTEM_USER } from '../../../cluster-node/contract/host-layout.ts';
import type { ScheduledBackup } from '../../contract/scheduled-backups.ts';
import type { EngineResources } from '../computer/resources.ts';
import type { Hosts } from '../hosts/hosts.ts';
import type { Privileges } from '../hosts/privileges.ts';
import { sh, shellQuote } from '../ssh/basics/shell-command.ts';
import type { ExecOptions } from '../ssh/command-run.ts';
import type { StoredCluster, StoredHost } from '../store/records.ts';

export interface PlacesParts {
  readonly hosts: Hosts;
  readonly privileges: Privileges;
  readonly resources: Pick<EngineResources, 'nodeExecutable' | 'nodeBundlePath'>;
}

type Copy = ScheduledBackup['copies'][number];

/** `location` is that of the folder or prefix. Both calls reject with the reason. */
export interface BackupPlace extends Copy {
  /** null: of all clusters. */
  list(clusterId: string | null): Promise<BackupNote[]>;
  read(name: string, toPath: string): Promise<void>;
}

const CONNECT_MS = 10_000;
const LIST_MS = 20_000;
const SILENT_MS = 60_000;

/** Rejects with the first error if all fail. */
export async function firstThatWorks<T>(attempts: readonly (() => Promise<T>)[]): Promise<T> {
  const errors: unknown[] = [];
  for (const attempt of attempts) {
    try {
      return await attempt();
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

async function into(path: string, fill: (file: Writable) => Promise<unknown>): Promise<void> {
  const file = createWriteStream(path, { mode: 0o600 });
  try {
    await Promise.all([finished(file), fill(file)]);
  } finally {
    file.destroy();
  }
}

const notesOf = (lines: string) => lines.split('\n').flatMap((line) => noteIn(line) ?? []);

function executorOn({ hosts, privileges }: PlacesParts, { hostId }: StoredHost, place: PlaceName) {
  const signal = AbortSignal.timeout(CONNECT_MS);
  // Without a limit for root, because sudo may ask for its password.
  return hosts.connection(hostId, signal).then((login) => (place === 'system' ? privileges.root(hostId) : login));
}

interface HostFolder {
  readonly kind: 'host' | 'folder';
  readonly host: StoredHost;
  readonly path: string;
  /** The place of the nodes that wrote there. null: unknown. */
  readonly place: PlaceName | null;
}

/** It needs no program of Synod on the host. */
export function folderOnHost(parts: PlacesParts, { kind, host, path, place }: HostFolder): BackupPlace {
  const run = <T>(
    script: string,
    work: (exec: (options: ExecOptions) => Promise<{ stdout: string }>) => Promise<T>,
  ) => {
    const as =
      (rights: PlaceName, command = sh`sh -c ${script}`) =>
      async () => {
        const executor = await executorOn(parts, host, rights);
        return work((options) => executor.exec(command, options));
      };
    const mayBeSystem = place === null ? host.facts?.privilege !== 'none' : place === 'system';
    // NFS often takes root's rights away.
    const asNode = as('system', sh`runuser -u ${SYSTEM_USER} -- sh -c ${script}`);
    return firstThatWorks([
      ...(place === 'system' ? [] : [as('home')]),
      ...(mayBeSystem ? [as('system'), ...(kind === 'folder' ? [asNode] : [])] : []),
    ]);
  };
  const folder = shellQuote(path);
  return {
    kind,
    host: host.name,
    location: `${host.name}:${path}`,
    list: (clusterId) => {
      const script = [
        ...(kind === 'host' ? [`[ -e ${folder} ] || exit 0`] : []),
        `cd ${folder} && ls > /dev/null || exit 1`,
        `for note in *.${clusterId ?? 'c-*'}.*.backup*${NOTE_ENDING}; do [ ! -f "\${note%${NOTE_ENDING}}" ] || head -c 4096 -- "$note" || [ ! -e "$note" ] || exit 1; echo; done`,
      ];
      return run(script.join('; '), async (exec) => notesOf((await exec({ timeoutMs: LIST_MS })).stdout));
    },
    read: (name, toPath) =>
      run(`cat -- ${shellQuote(`${path}/${name}`)}`, (exec) =>
        into(toPath, (stdoutTo) => exec({ stdoutTo, idleTimeoutMs: SILENT_MS })),
      ),
  };
}

/** Resolves with what the job has printed, unless that goes to `to`. */
type RunJob = (job: BackupJob, to?: Writable) => Promise<string>;

/** S3, or a folder on this computer. The hosts of `through` are tried if this computer cannot read it. */
export function storePlace(
  parts: PlacesParts,
  store: ReachedStore,
  through?: { readonly cluster: StoredCluster; readonly hosts: readonly StoredHost[] },
): BackupPlace {
  const ways = [
    here(parts),
    ...(through?.hosts ?? []).flatMap((host) => (through ? [onHost(parts, host, through.cluster)] : [])),
  ];
  const run = <T>(work: (way: RunJob) => Promise<T>) =>
    firstThatWorks(
      [...ways].map((way) => async () => {
        const result = await work(way);
        ways.sort((a, b) => Number(b === way) - Number(a === way));
        return result;
      }),
    );
  return {
    kind: store.kind,
    host: null,
    location: store.kind === 's3' ? store.url : store.path,
    list: (clusterId) => run(async (way) => notesOf(await way({ kind: 'list', store, clusterId }))),
    read: (name, toPath) => run((way) => into(toPath, (file) => way({ kind: 'read', store, name }, file))),
  };
}

/** The job ends itself if nothing moves, or when this process ends. */
function here({ resources }: PlacesParts): RunJob {
  return async (job, to) => {
    const child = spawn(resources.nodeExecutable, [resources.nodeBundlePath, 'backup'], { windowsHide: true });
    child.stdin.on('error', () => undefined).end(jobLine(job));
    const output = to === undefined ? text(child.stdout) : pipeline(child.stdout, to).then(() => '');
    const [[code], printed, said] = await Promise.all([once(child, 'close'), output, text(child.stderr)]);
    if (code === 0) return printed;
    throw new Error(said.trim() || `synod-node backup ended with ${code}`);
  };
}

function onHost(parts: PlacesParts, host: StoredHost, cluster: StoredCluster): RunJob {
  return async (job, stdoutTo) => {
    const place = hostPlace(cluster.place, host.facts?.home ?? '');
    const command = sh`exec ${place.runtime(cluster.runtimeVersion)} ${place.release(cluster.releaseVersion)} backup`;
    const executor = await executorOn(parts, host, 'home');
    const limit = stdoutTo === undefined ? { timeoutMs: LIST_MS } : { idleTimeoutMs: SILENT_MS };
    return (await executor.exec(command, { stdin: jobLine(job), stdoutTo, ...limit })).stdout;
  };
}
