/** Scripts that list and delete the data of earlier generations in a data folder. */
import { type PlaceName, SET_ASIDE_PREFIX } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { SUPERSEDED_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { asNodeUser } from '../../hosts/port/as-node-user.ts';
import { noOutput, type ReadingScript, type Script } from '../../hosts/port/script.ts';
import { shellQuote } from '../../hosts/ssh/basics/shell-command.ts';
import { limitMs } from '../../state/failures/limits.ts';
import { configuredGeneration } from '../generations/fence.ts';
import { fenceLines, type LockFence } from '../install/host/lock-fence.ts';
import { parentOf } from '../install/plan/observed-host.ts';

export interface ListedCopy {
  readonly generation: number;
  /** The data folder itself, not a folder in it. */
  readonly isOwn: boolean;
  readonly bytes: number;
}

/** Marks the line for the data folder itself. */
const OWN = 'own-';
const LISTED = new RegExp(`^(\\d+)\\t(${SET_ASIDE_PREFIX}|${OWN})([1-9]\\d{0,5})$`, 'gm');

/**
 * A host that was empty has set only its fence aside, which is no copy. `config`: also lists the data folder itself, with
 * the generation of this configuration file.
 */
export const listSetAside: ReadingScript<{ dataDir: string; config: string | null }, ListedCopy[]> = {
  name: 'listSetAside',
  effect: 'reads',
  limits: { patienceMs: limitMs.doubtfulDisk },
  shell: ({ dataDir, config }) => `cd ${shellQuote(dataDir)} 2>/dev/null || exit 0
for aside in ${SET_ASIDE_PREFIX}*; do
  [ "$(ls -A -- "$aside" 2>/dev/null)" = ${SUPERSEDED_FILE} ] || du -sk -- "$aside" 2>/dev/null || true
done
${config === null ? '' : listOwn(config)}
`,
  read: (stdout) =>
    [...stdout.matchAll(LISTED)].map(([, kibibytes, prefix, number]) => ({
      generation: Number(number),
      isOwn: prefix === OWN,
      bytes: Number(kibibytes) * 1024,
    })),
};

function listOwn(config: string): string {
  return `own=$(${configuredGeneration(config)})
[ ! -d log ] && [ ! -d snapshots ] || printf '%s\\t${OWN}%s\\n' "$(du -skc log snapshots 2>/dev/null | tail -n 1 | cut -f 1)" "\${own:-1}"`;
}

export const removeSetAside: Script<{ place: PlaceName; dataDir: string; fence: LockFence }> = {
  name: 'deleteSetAside',
  effect: 'changes',
  // Some file systems free large files slowly, and without the script's CPU.
  limits: { patienceMs: 600_000 },
  shell: ({ place, dataDir, fence }) => {
    const remove = `rm -rf -- ${shellQuote(`${dataDir}/${SET_ASIDE_PREFIX}`)}[1-9]*`;
    return `set -eu\n${fenceLines(fence)}\n${asNodeUser(place, [parentOf(dataDir)], remove)}\n`;
  },
  read: noOutput,
};
