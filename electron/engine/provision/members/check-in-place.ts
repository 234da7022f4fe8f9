/** Checks whether a new node can run in place of an old one, while the old one is still there. */
import { dataDirOn } from '../../../../cluster-node/contract/host-layout.ts';
import { beforeChanges, FailureError } from '../../failures/failure.ts';
import { scriptFromStdin } from '../../ssh/basics/shell-command.ts';
import { portsOf, type StoredMember } from '../../store/records.ts';
import { executorOn, lookAtHost, placeOf } from '../apply/look.ts';
import { parseProbed, probeScript } from './disk-probe.ts';
import { newcomerWish } from './join.ts';
import type { MembersWork } from './work.ts';

export const CHECK_IN_PLACE = 'Check for the new node';

const DISK_ANSWERS_WITHIN_SECONDS = 15;
const PROBE_TIMEOUT_MS = 60_000;

/** Throws FailureError, SshError. */
export async function checkInPlace(work: MembersWork, leaving: StoredMember, coming: StoredMember): Promise<void> {
  const { parts, cluster, claim, log } = work;
  const { signal } = claim.run;
  const wish = await newcomerWish(work, coming);
  const host = wish.host.name;
  const gathered = await parts.hosts.gather(coming.hostId, signal, { again: true });
  const { stateDir, dataDir } = placeOf(cluster, gathered.facts.home).node(leaving.nodeId);
  const folders = { old: leaving.dataFolder ?? stateDir, new: coming.dataFolder ?? stateDir };
  const oldDataDir = leaving.dataFolder === null ? dataDir : dataDirOn(leaving.dataFolder, leaving.nodeId);
  const executor = log.watch(await executorOn(parts, wish, signal), host, 'test the data disks');
  const stdin = probeScript({ folders, oldDataDir, withinSeconds: DISK_ANSWERS_WITHIN_SECONDS });
  const { stdout } = await executor.exec(scriptFromStdin, { stdin, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const { hanging, isNewWritable, freedBytes } = parseProbed(stdout);
  if (hanging !== null)
    throw new FailureError({
      kind: 'diskHangs',
      message: `The disk of ${folders[hanging]} hangs: a write did not end within ${DISK_ANSWERS_WITHIN_SECONDS} s. Nothing was changed.`,
      nextStep:
        hanging === 'old'
          ? `While it hangs, ${leaving.name} can be neither stopped nor deleted. Replace it with a node on another host. Or repair or detach the disk (see \`dmesg\`), then run this again.`
          : 'Choose a folder on another disk, or repair this one (see `dmesg`), then run this again.',
    });
  const ports = mayListen(work, leaving) ? portsOf(leaving, cluster) : [];
  const { obstacle } = await lookAtHost(parts, { ...wish, freed: { ports, bytes: freedBytes } }, { gathered, signal });
  if (obstacle) throw new FailureError(beforeChanges(obstacle));
  if (!isNewWritable)
    throw new FailureError({
      kind: 'noRights',
      message: `A file cannot be written on the disk of ${folders.new}. Nothing was changed.`,
      nextStep: 'Check the rights (`ls -ld`) and the disk (`dmesg`), or choose another folder, then run this again.',
    });
}

/** If the node is known not to run, a listener on its ports is another program. */
function mayListen({ parts, cluster }: MembersWork, { nodeId }: StoredMember): boolean {
  const service = parts.nodes.status(cluster.clusterId).members.find((one) => one.nodeId === nodeId)?.service;
  return !service || service.state === 'running' || service.state === 'unknown';
}
