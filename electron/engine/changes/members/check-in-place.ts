/** Checks whether a new node can run in place of an old one, while the old one is still there. */
import { dataDirOn } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { loginFor } from '../../hosts/port/host-port.ts';
import { beforeChanges, FailureError } from '../../state/failures/failure.ts';
import { portsOf, type StoredMember } from '../../state/store/records.ts';
import type { ClusterStep, ClusterWork } from '../install/cluster/rollout.ts';
import { stepName } from '../install/host/host-apply.ts';
import { lookAtHost, placeOf } from '../install/host/look.ts';
import { probeDisks } from './disk-probe.ts';
import { desiredNewcomer } from './newcomer.ts';
import type { NamedHost } from './work.ts';

const DISK_ANSWERS_WITHIN_SECONDS = 15;

export function checkInPlace(host: NamedHost, leaving: StoredMember, coming: () => StoredMember): ClusterStep {
  const row = stepName(host, 'Check for the new node');
  return {
    title: row.step,
    risk: 'none',
    rows: [row],
    run: (work) =>
      work.run.step(row, async () => {
        await refuseUnfit(work, leaving, coming());
        return { state: 'succeeded', detail: `${coming().name} can run there` };
      }),
  };
}

/** Throws FailureError, SshError. */
async function refuseUnfit(work: ClusterWork, leaving: StoredMember, coming: StoredMember): Promise<void> {
  const { parts, cluster, run, log } = work;
  const { signal } = run;
  const desired = await desiredNewcomer(work, coming);
  const gathered = await parts.hosts.gather(coming.hostId, signal, { again: true });
  const { stateDir, dataDir } = placeOf(cluster, gathered.facts.home).node(leaving.nodeId);
  const folders = { old: leaving.dataFolder ?? stateDir, new: coming.dataFolder ?? stateDir };
  const oldDataDir = leaving.dataFolder === null ? dataDir : dataDirOn(leaving.dataFolder, leaving.nodeId);
  const { hanging, isNewWritable, freedBytes } = await parts.port.run(
    probeDisks,
    { folders, oldDataDir, withinSeconds: DISK_ANSWERS_WITHIN_SECONDS },
    { login: loginFor(cluster, desired.host), signal, log, what: 'test the data disks' },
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
  const { obstacle } = await lookAtHost(
    parts,
    { ...desired, freed: { ports, bytes: freedBytes } },
    { gathered, signal },
  );
  if (obstacle) throw new FailureError(beforeChanges(obstacle));
  if (!isNewWritable)
    throw new FailureError({
      kind: 'noRights',
      message: `A file cannot be written to the disk that holds ${folders.new}. Nothing was changed.`,
      nextStep:
        'Check the permissions (`ls -ld`) and the disk (`dmesg`), or choose another directory, then run this again.',
    });
}

/** If the node is known not to run, a listener on its ports is another program. */
function mayListen({ parts, cluster }: ClusterWork, { nodeId }: StoredMember): boolean {
  const service = parts.nodes.status(cluster.clusterId).members.find((one) => one.nodeId === nodeId)?.service;
  return !service || service.state === 'running' || service.state === 'unknown';
}
