/** The first change when a node is added: it is stored, and the cluster is locked. */
import { posix } from 'node:path';
import { dataDirOn } from '../../../../cluster-node/contract/host-layout.ts';
import { scriptFromStdin, shellQuote } from '../../ssh/basics/shell-command.ts';
import type { StoredMember } from '../../store/records.ts';
import { executorOn } from '../apply/look.ts';
import { type MembersWork, putMember } from './work.ts';

const TIDY_WITHIN_MS = 10_000;

/** Stores the node first, so that its host is locked too. Throws FailureError; then the node is stored as before. */
export async function enlist(work: MembersWork, member: StoredMember): Promise<void> {
  const { store } = work.parts;
  const before = store.getMember(member.nodeId);
  putMember(work, member);
  try {
    await work.claim.take();
  } catch (error) {
    if (before === null) store.removeMember(member.nodeId);
    else store.putMember(before);
    throw error;
  }
  if (before?.dataFolder && before.dataFolder !== member.dataFolder) await tidy(work, member, before.dataFolder);
}

/** Removes the empty folders that an earlier attempt made in another data folder, if that disk allows it. */
async function tidy({ parts, cluster, claim, log }: MembersWork, member: StoredMember, folder: string): Promise<void> {
  const { signal } = claim.run;
  const host = parts.hosts.get(member.hostId);
  const data = dataDirOn(folder, member.nodeId);
  const paths = [data, posix.dirname(data), posix.dirname(posix.dirname(data))];
  const executor = log.watch(await executorOn(parts, { cluster, host }, signal), host.name, `tidy ${folder}`);
  const stdin = `rmdir -- ${paths.map(shellQuote).join(' ')} 2>/dev/null || true\n`;
  await executor
    .exec(scriptFromStdin, { stdin, timeoutMs: TIDY_WITHIN_MS, signal })
    .catch(() => signal.throwIfAborted());
}
