/** Finds out whose data a folder holds from its superblock alone. That needs no configuration and no runtime on the host. */
import { parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { FORMER_SUPERBLOCK_FILE } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { OLD_GENERATION_PREFIX } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  agreedSuperblockCopy,
  type DataFolderOwner,
  parseDataFolderOwner,
  SUPERBLOCK_BYTES,
} from '../../../../../cluster-node/shared/formats/superblock-format.ts';

/**
 * Shell lines that print the superblock of the folder in `$data`. They try several paths, because fencing renames the
 * superblock, and setting data aside moves it first.
 */
export const readSuperblockScript = `for file in "$data/superblock" "$data/${FORMER_SUPERBLOCK_FILE}" "$data"/${OLD_GENERATION_PREFIX}*.part/superblock "$data"/${OLD_GENERATION_PREFIX}*.part/${FORMER_SUPERBLOCK_FILE}; do
  [ -f "$file" ] && [ ! -L "$file" ] || continue
  printf 'superblock\\t'; head -c ${SUPERBLOCK_BYTES} -- "$file" 2>/dev/null | base64 -w 0; echo; break
done`;

/** Reads the output of `readSuperblockScript`. null: there is no intact superblock. */
export function parseDataOwner(stdout: string): DataFolderOwner | null {
  const [, file = ''] = /^superblock\t(.*)$/m.exec(stdout) ?? [];
  return parseDataFolderOwner(agreedSuperblockCopy(Buffer.from(file, 'base64')));
}

/** True for data of this node, in any generation. */
export function dataBelongsTo(owner: DataFolderOwner, { clusterId, nodeId }: DataFolderOwner): boolean {
  return parseGenerationId(owner.clusterId).clusterId === clusterId && owner.nodeId === nodeId;
}
