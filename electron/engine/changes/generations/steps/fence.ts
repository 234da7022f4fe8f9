/**
 * Scripts that prevent a node from starting on superseded data, and that undo this. A node rejects a folder with the
 * fence file. The superblock is hidden too, which also works on a full disk.
 */
import { BACKUP_FOLDER } from '../../../../../cluster-node/shared/contract/services/backups.ts';
import {
  type GenerationId,
  parseGenerationId,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import {
  firstStartPathOf,
  type HostPaths,
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  FORMER_SUPERBLOCK_FILE,
  SUPERSEDED_MARKER_FILE,
} from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { asNodeUser } from '../../../hosts/port/as-node-user.ts';
import type { HostAccess } from '../../../hosts/port/host-port.ts';
import { ignoreScriptOutput, type HostShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { ConnectedNode, RemoteReadOptions } from '../data-folders/read-folder.ts';
import type { LockFence } from '../../install/host/lock-fence.ts';
import { scriptFailure } from '../../install/host/script-failure.ts';
import {
  exclusiveHostScript,
  refuseSymlinkScript,
  hostStepsScript,
  stopNodeScript,
} from '../../install/host/step-script.ts';
import { seedPath } from '../../install/plan/desired.ts';
import type { HostStep } from '../../install/plan/host-plan.ts';
import { parentPathOf } from '../../install/plan/observed-host.ts';

interface Node {
  readonly place: HostPaths;
  readonly member: { readonly nodeId: string };
  readonly dataDir: string;
}

export interface FenceInput {
  readonly node: Node;
  readonly generationId: string;
  /** null: the host is not locked. */
  readonly fence: LockFence | null;
}

const limits = { patienceMs: progressTimeoutsMs.queuedScript };
const FENCED = 'fenced';

/** `what` is for the audit and for failures. Throws SshError, FailureError. */
export function runOnNode<Input, Output>(
  { port }: { readonly port: HostAccess },
  { script, input }: { readonly script: HostShellScript<Input, Output>; readonly input: Input },
  { on, what, signal, log }: RemoteReadOptions & { readonly on: ConnectedNode; readonly what: string },
): Promise<Output> {
  return port
    .run(script, input, { login: on.login, signal, log, what })
    .catch((error: unknown) => Promise.reject(scriptFailure(error, { host: on.host.name, what })));
}

/** A shell command that prints the generation number in this configuration file, or nothing for generation one. */
export function configuredGenerationScript(config: string): string {
  return `cat ${shellQuote(config)} 2>/dev/null | tr -d ' \\n' | sed -n 's/.*"generation":{"number":\\([0-9]*\\).*/\\1/p'`;
}

/**
 * Stops the node and fences its data. The fence file is written before the stop, so that nothing starts the node in
 * between. `onlyBelow`: does nothing and returns false unless the node is configured for an earlier generation than
 * this.
 */
export const fenceNodeData: HostShellScript<FenceInput & { readonly onlyBelow?: number }, boolean> = {
  name: 'fenceData',
  effect: 'changes',
  limits,
  shell: fenceScript,
  read: (stdout) => stdout.split('\n').includes(FENCED),
};

export function fenceScript({ node, generationId, fence, onlyBelow }: FenceInput & { onlyBelow?: number }): string {
  const { place, member } = node;
  const paths = place.node(member.nodeId);
  const guard =
    onlyBelow === undefined
      ? ''
      : `own=$(${configuredGenerationScript(paths.config)})\n[ "\${own:-1}" -lt ${onlyBelow} ] || exit 0`;
  const lines = [
    guard,
    writeNote(node, generationId),
    stopNodeScript(place.name, paths),
    inFoldersOf(node, [hideSuperblock(node)]),
    `echo ${FENCED}`,
  ];
  return exclusiveHostScript(lines, { place: place.name, fence });
}

function inFoldersOf({ place, member, dataDir }: Node, lines: readonly string[]): string {
  return asNodeUser(place.name, [place.node(member.nodeId).stateDir, parentPathOf(dataDir)], lines.join('\n'));
}

interface StopInput {
  readonly node: Node;
  /** The steps that restore the previous configuration. null: the node had none, so the file is deleted. */
  readonly steps: readonly HostStep[] | null;
  readonly fence: LockFence;
  /** The previous generation, if it has served. */
  readonly votedIn?: (Pick<GenerationId, 'number' | 'startedAtUnixMs'> & { readonly id: string }) | undefined;
}

/** Restores the node's previous configuration, then stops the node. */
export const revertConfigAndStopNode: HostShellScript<StopInput> = {
  name: 'stopGeneration',
  effect: 'changes',
  limits,
  shell: ({ node, steps, fence, votedIn }) => {
    const { place, member } = node;
    const paths = place.node(member.nodeId);
    const at = { place: place.name, runDir: paths.runDir, fence };
    const note =
      votedIn === undefined ? '' : exclusiveHostScript([inFoldersOf(node, [noteLostData(node, votedIn)])], at);
    const configure =
      steps === null ? exclusiveHostScript([`rm -f -- ${shellQuote(paths.config)}`], at) : hostStepsScript(steps, at);
    return `${note}${configure}${exclusiveHostScript([stopNodeScript(place.name, paths)], at)}`;
  },
  read: ignoreScriptOutput,
};

/** A first-start record whose incarnation matches no disk, so that the node detects that its data is lost. */
export function lostDiskStartRecord(nodeId: string, bornAtUnixMs: number): string {
  return `${JSON.stringify({ nodeId, incarnation: 'lost', bornAtUnixMs })}\n`;
}

/**
 * Records that the node has lost its data, in case the restore or recovery installed it on a wiped host. Otherwise,
 * with its previous configuration, it would treat its next start as its first, and a majority of such nodes would serve
 * an empty database.
 */
function noteLostData({ place, member, dataDir }: Node, votedIn: NonNullable<StopInput['votedIn']>): string {
  const firstStart = shellQuote(firstStartPathOf(place.node(member.nodeId), votedIn.number));
  const text = shellQuote(lostDiskStartRecord(member.nodeId, votedIn.startedAtUnixMs));
  return `aside=${shellQuote(oldGenerationFolder(dataDir, votedIn.number))}
for kept in ${firstStart} "$aside"/log "$aside".*/log; do [ ! -e "$kept" ] || exit 0; done
! grep -sqaF -- ${shellQuote(`"${votedIn.id}"`)} ${shellQuote(`${dataDir}/${FORMER_SUPERBLOCK_FILE}`)} || exit 0
(umask 022; set -C; printf %s ${text} > ${firstStart})
sync ${firstStart} "$(dirname ${firstStart})"`;
}

/** On a full disk, writing the fence file may fail. The missing superblock is then the only fence. */
function writeNote(node: Node, generationId: string): string {
  const { dataDir } = node;
  const note = shellQuote(`${dataDir}/${SUPERSEDED_MARKER_FILE}`);
  const write = `umask 022; set -C; rm -f -- ${note}; echo ${shellQuote(generationId)} > ${note} && sync ${note} ${shellQuote(dataDir)}`;
  return `${inFoldersOf(node, [write])} 2>/dev/null || true`;
}

function hideSuperblock({ dataDir }: Node): string {
  return `data=${shellQuote(dataDir)}
if [ -f "$data/superblock" ]; then
  mv -fT -- "$data/superblock" "$data/${FORMER_SUPERBLOCK_FILE}"
  sync "$data"
fi`;
}

interface RollbackInput extends FenceInput {
  readonly staysFenced: boolean;
  /** The attempts before it, oldest first. They are rolled back too. */
  readonly earlierIds?: readonly string[] | undefined;
}

/**
 * Rolls one node back from generations that acknowledged no write: deletes their files, restores the
 * previous data, and removes the fence unless `staysFenced`. The script is safe to repeat or interrupt.
 */
export const rollBackNodeGeneration: HostShellScript<RollbackInput> = {
  name: 'takeBackData',
  effect: 'changes',
  limits,
  shell: rollBackGenerationScript,
  read: ignoreScriptOutput,
};

export function rollBackGenerationScript({
  node,
  generationId,
  fence,
  staysFenced,
  earlierIds = [],
}: RollbackInput): string {
  const { place, member, dataDir } = node;
  const seed = shellQuote(seedPath(place, member.nodeId));
  const rollBack = (id: string, at: number, { length }: readonly string[]) => [
    `id=${shellQuote(id)}`,
    findSetAside(node, parseGenerationId(id)),
    refuseSymlinkScript('$aside'),
    refuseSymlinkScript('$aside.part'),
    deleteGeneration,
    `rm -f -- ${seed} ${shellQuote(firstStartPathOf(place.node(member.nodeId), parseGenerationId(id).number))}`,
    putBack,
    staysFenced && at === length - 1 ? hideSuperblock(node) : unfence,
  ];
  const lines = [
    `data=${shellQuote(dataDir)}; fences=${shellQuote([generationId, ...earlierIds].join('\n'))}`,
    '[ -d "$data" ] || exit 0',
    ...generationsToRollBack({ generationId, earlierIds }).flatMap(rollBack),
    'sync "$data"',
  ];
  return exclusiveHostScript([inFoldersOf(node, lines)], { place: place.name, fence });
}

/** Newest first. Of the attempts that share a number, only the last has begun its generation. */
export function generationsToRollBack({
  generationId,
  earlierIds = [],
}: Omit<RollbackInput, 'node' | 'fence' | 'staysFenced'>) {
  const lastOfNumber = new Map([...earlierIds, generationId].map((id) => [parseGenerationId(id).number, id]));
  return [...lastOfNumber.values()].toReversed();
}

/** The fence file was moved along with the data that was set aside. */
function findSetAside({ dataDir }: Node, { number }: GenerationId): string {
  return `aside=${shellQuote(oldGenerationFolder(dataDir, number - 1))}
for note in "$data"/${OLD_GENERATION_PREFIX}*/${SUPERSEDED_MARKER_FILE}; do
  ! grep -sqxF -- "$id" "$note" || aside=\${note%/*}
done
aside=\${aside%.part}`;
}

/** Deletes the superblock last, because it identifies the files' generation. An interrupted first start leaves no superblock. */
const deleteGeneration = `is_old() { [ -e "$data/superblock" ] || [ -e "$data/${FORMER_SUPERBLOCK_FILE}" ] || [ -e "$data/${SUPERSEDED_MARKER_FILE}" ]; }
if grep -sqaF -- "\\"$id\\"" "$data/superblock" || { [ -d "$aside" ] && ! is_old; }; then
  for entry in "$data"/*; do
    case "\${entry##*/}" in superblock|recorder|${BACKUP_FOLDER}|lost+found|${OLD_GENERATION_PREFIX}*) ;; *) rm -rf -- "$entry" ;; esac
  done
  sync "$data"
  rm -f -- "$data/superblock"
fi`;

/**
 * Moves the set-aside data back. While its folder's name ends with ".part", the data is split between that folder and
 * the data folder.
 */
const putBack = `if [ -d "$aside" ] && ! is_old; then mv -T -- "$aside" "$aside.part"; sync "$data"; fi
if [ -d "$aside.part" ]; then
  for entry in "$aside.part"/*; do
    case "\${entry##*/}" in superblock|${SUPERSEDED_MARKER_FILE}) ;; *) [ ! -e "$entry" ] || mv -T -- "$entry" "$data/\${entry##*/}" ;; esac
  done
  sync "$data"
  for name in superblock ${SUPERSEDED_MARKER_FILE}; do [ ! -e "$aside.part/$name" ] || mv -T -- "$aside.part/$name" "$data/$name"; done
  rmdir -- "$aside.part"
fi`;

/** Removes the fence, unless it belongs to another generation. */
const unfence = `if [ ! -s "$data/${SUPERSEDED_MARKER_FILE}" ] || grep -qxF -- "$fences" "$data/${SUPERSEDED_MARKER_FILE}"; then
  [ ! -f "$data/${FORMER_SUPERBLOCK_FILE}" ] || mv -T -- "$data/${FORMER_SUPERBLOCK_FILE}" "$data/superblock"
  rm -f -- "$data/${SUPERSEDED_MARKER_FILE}"
fi`;
