/** Finds out whose data a folder holds from its superblock alone. That needs no configuration and no runtime on the host. */
import { parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { FORMER_SUPERBLOCK } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { SET_ASIDE_PREFIX } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  agreedSuperblockCopy,
  type DataOwner,
  parseOwnerJson,
  SUPERBLOCK_BYTES,
} from '../../../../../cluster-node/shared/formats/superblock-format.ts';

/**
 * Shell lines that print the superblock of the folder in `$data`. They try several paths, because fencing renames the
 * superblock, and setting data aside moves it first.
 */
export const readSuperblockScript = `for file in "$data/superblock" "$data/${FORMER_SUPERBLOCK}" "$data"/${SET_ASIDE_PREFIX}*.part/superblock "$data"/${SET_ASIDE_PREFIX}*.part/${FORMER_SUPERBLOCK}; do
  [ -f "$file" ] && [ ! -L "$file" ] || continue
  printf 'superblock\\t'; head -c ${SUPERBLOCK_BYTES} -- "$file" 2>/dev/null | base64 -w 0; echo; break
done`;

/** Reads the output of `readSuperblockScript`. null: there is no intact superblock. */
export function parseDataOwner(stdout: string): DataOwner | null {
  const [, file = ''] = /^superblock\t(.*)$/m.exec(stdout) ?? [];
  return parseOwnerJson(agreedSuperblockCopy(Buffer.from(file, 'base64')));
}

/** True for data of this node, in any generation. */
export function dataBelongsTo(owner: DataOwner, { clusterId, nodeId }: DataOwner): boolean {
  return parseGenerationId(owner.clusterId).clusterId === clusterId && owner.nodeId === nodeId;
}
