/** Checks whether a new node can run in place of an old one, while the old one is still there. */
import { dataDirUnder } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { loginForInstallMode } from '../../hosts/port/host-port.ts';
import type { HostShellScript } from '../../hosts/port/script.ts';
import { shellQuote } from '../../hosts/ssh/basics/shell-command.ts';
import { memberById } from '../../monitoring/status/cluster-status.ts';
import { asFailureBeforeChanges, FailureError } from '../../state/failures/failure.ts';
import { portsOf, type StoredMember } from '../../state/store/records.ts';
import type { ClusterStep, ClusterStepContext } from '../install/cluster/rollout.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import { inspectHost, hostPathsOf } from '../install/host/inspect-host.ts';
import { desiredNewMemberHost } from './newcomer.ts';
import type { NamedHost } from './work.ts';

const DISK_ANSWERS_WITHIN_SECONDS = 15;
export const probeDisks: HostShellScript<ProbeRequest, ProbedDisks> = {
  name: 'probeDisks',
  effect: 'changes',
  shell: diskWriteProbeScript,
  read: parseProbedDisks,
};

export function checkInPlaceReplacement(
  host: NamedHost,
  leaving: StoredMember,
  coming: () => StoredMember,
): ClusterStep {
  const row = stepNameOnHost(host, 'Check for the new node');
  return {
    id: 'checkInPlace',
    title: row.step,
    effect: 'none',
    rows: [row],
    run: (work) =>
      work.run.step(row, async () => {
        await refuseUnfit(work, leaving, coming());
        return { state: 'succeeded', detail: `${coming().name} can run there` };
      }),
  };
}

/** Throws FailureError, SshError. */
async function refuseUnfit(work: ClusterStepContext, leaving: StoredMember, coming: StoredMember): Promise<void> {
  const { deps, cluster, run, log } = work;
  const { signal } = run;
  const desired = await desiredNewMemberHost(work, coming);
  const gathered = await deps.hosts.gather(coming.hostId, signal, { again: true });
  const { stateDir, dataDir } = hostPathsOf(cluster, gathered.facts.home).node(leaving.nodeId);
  const folders = { old: leaving.dataFolder ?? stateDir, new: coming.dataFolder ?? stateDir };
  const oldDataDir = leaving.dataFolder === null ? dataDir : dataDirUnder(leaving.dataFolder, leaving.nodeId);
  const { hanging, isNewWritable, freedBytes } = await deps.port.run(
    probeDisks,
    { folders, oldDataDir, withinSeconds: DISK_ANSWERS_WITHIN_SECONDS },
    { login: loginForInstallMode(cluster, desired.host), signal, log, what: 'test the data disks' },
  );
  if (hanging !== null)
    throw new FailureError({
      kind: 'diskHangs',
      message: `The disk that holds ${folders[hanging]} hangs: a write did not complete within ${DISK_ANSWERS_WITHIN_SECONDS} s. Nothing was changed.`,
      nextStep:
        hanging === 'old'
          ? `While the disk hangs, ${leaving.name} can be neither stopped nor deleted. Replace it with a node on another host. Or repair or detach the disk (see \`dmesg\`), then run this again.`
          : 'Choose a directory on another disk, or repair this disk (see `dmesg`), then run this again.',
    });
  const ports = mayListen(work, leaving) ? portsOf(leaving, cluster) : [];
  const { obstacle } = await inspectHost(
    deps,
    { ...desired, freed: { ports, bytes: freedBytes } },
    { gathered, signal },
  );
  if (obstacle) throw new FailureError(asFailureBeforeChanges(obstacle));
  if (!isNewWritable)
    throw new FailureError({
      kind: 'noRights',
      message: `A file cannot be written to the disk that holds ${folders.new}. Nothing was changed.`,
      nextStep:
        'Check the permissions (`ls -ld`) and the disk (`dmesg`), or choose another directory, then run this again.',
    });
}

/** If the node is known not to run, a listener on its ports is another program. */
function mayListen({ deps, cluster }: ClusterStepContext, { nodeId }: StoredMember): boolean {
  const service = memberById(deps.nodes.status(cluster.clusterId), nodeId)?.service;
  return !service || service.state === 'running' || service.state === 'unknown';
}

interface ProbeRequest {
  /** Folders on the disks of the old and the new node. Missing ones are not tested. */
  readonly folders: { readonly old: string; readonly new: string };
  readonly oldDataDir: string;
  readonly withinSeconds: number;
}

interface ProbedDisks {
  /** The disk that did not answer in time. null: both did. */
  readonly hanging: 'old' | 'new' | null;
  readonly isNewWritable: boolean;
  /** Size of the old data, if it is on the new node's file system. */
  readonly freedBytes: number;
}

/**
 * Tests whether the disks that a replacement needs take a write. Each test runs in the background, because a process
 * that waits for a hanging disk cannot be ended. It deletes its empty file as soon as the disk answers.
 * Returns a script for `sh -s`.
 */
export function diskWriteProbeScript({ folders, oldDataDir, withinSeconds }: ProbeRequest): string {
  const [old, next, data] = [folders.old, folders.new, oldDataDir].map(shellQuote);
  return `write() {
  [ -d "$1" ] || exit 0
  file=$(mktemp "$1/.synod-check-XXXXXXXX") || exit 1
  sync "$file"; code=$?
  rm -f -- "$file"; exit $code
}
probe() { # name, folder
  (exec </dev/null >/dev/null 2>&1; write "$2") & # without exec, the shell would keep the connection open
  tenths=0
  while kill -0 $! 2>/dev/null; do
    [ $tenths -lt ${Math.ceil(withinSeconds * 10)} ] || { printf 'hangs\\t%s\\n' "$1"; exit 0; }
    sleep 0.1; tenths=$((tenths + 1))
  done
  wait $! || printf 'fails\\t%s\\n' "$1"
}
probe old ${old}
probe new ${next}
if [ -d ${data} ] && [ "$(stat -c %d ${data})" = "$(stat -c %d ${next} 2>/dev/null)" ]; then
  printf 'frees\\t%s\\n' "$(du -sk ${data} 2>/dev/null | cut -f 1)"
fi
`;
}

export function parseProbedDisks(stdout: string): ProbedDisks {
  const hanging = (['old', 'new'] as const).find((one) => stdout.includes(`hangs\t${one}\n`)) ?? null;
  const kibibytes = Number(/^frees\t(\d+)$/m.exec(stdout)?.[1] ?? 0);
  return { hanging, isNewWritable: !stdout.includes('fails\tnew\n'), freedBytes: kibibytes * 1024 };
}
