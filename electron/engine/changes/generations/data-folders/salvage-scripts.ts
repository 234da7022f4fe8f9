/**
 * Scripts that read a data folder. `synod-node salvage` is this console's program and is sent on standard input. So it
 * works on a host whose node is not installed, or has a read-only disk, and leaves nothing there.
 */
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import {
  type HostPaths,
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
  stagedInputsFolder,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  type SalvageSurvey,
  salvageSurveySchema,
  FORMER_SUPERBLOCK_FILE,
  type SalvageSource,
  type SlotRange,
  SUPERSEDED_MARKER_FILE,
  salvageArguments,
} from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { snapshotRevisionIn } from '../../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import type { DataFolderOwner } from '../../../../../cluster-node/shared/formats/superblock-format.ts';
import { ignoreScriptOutput, type ReadOnlyShellScript, type ScriptShell } from '../../../hosts/port/script.ts';
import { sh, shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { parseDataOwner, readSuperblockScript } from '../../install/plan/data-owner.ts';

export interface SalvageInput {
  readonly source: SalvageSource;
  readonly place: HostPaths;
  readonly runtimeVersion: string;
  /** The node's program on this computer. */
  readonly programPath: string;
}

/** A damaged disk may retry one block for minutes. */
const limits = { patienceMs: 180_000 };
const HEAD_BYTES = 32 * 1024;

export const surveyNodeData: ReadOnlyShellScript<SalvageInput, SalvageSurvey> = {
  name: 'surveyData',
  effect: 'reads',
  limits,
  shell: (input) => salvage(input, salvageArguments.survey(input.source)),
  read: (stdout) => salvageSurveySchema.parse(JSON.parse(stdout)),
};

/** Writes the values of these slots to `stdoutTo`. */
export const readPaxosLogEntries: ReadOnlyShellScript<SalvageInput & { readonly slots: readonly SlotRange[] }, void> = {
  name: 'readEntries',
  effect: 'reads',
  limits,
  shell: (input) => salvage(input, salvageArguments.entries(input.source, input.slots)),
  read: ignoreScriptOutput,
};

/** Writes the file at this path to `stdoutTo`. */
export const readHostFile: ReadOnlyShellScript<string, void> = {
  name: 'readFile',
  effect: 'reads',
  limits,
  shell: (path) => ({ command: sh`cat -- ${path}` }),
  read: ignoreScriptOutput,
};

/** The revisions in the headers of a data folder's snapshots. */
export const snapshotRevisions: ReadOnlyShellScript<string, number[]> = {
  name: 'snapshotRevisions',
  effect: 'reads',
  limits: { patienceMs: progressTimeoutsMs.doubtfulDisk },
  shell: (dataDir) => `for file in ${shellQuote(dataDir)}/snapshots/*.snapshot; do
  [ ! -f "$file" ] || { head -c ${HEAD_BYTES} -- "$file" | base64 -w 0; echo; }
done\n`,
  read: (stdout) => stdout.split('\n').flatMap((line) => snapshotRevisionIn(Buffer.from(line, 'base64')) ?? []),
};

export const STAGED_INDEX_FILE = 'sources.json';

export interface StagedFolder {
  readonly path: string;
  readonly names: readonly string[];
  readonly index: string;
}

interface DataFolders {
  readonly paths: readonly string[];
  readonly staged: readonly StagedFolder[];
  readonly isWritable: boolean;
  readonly supersededBy: string | undefined;
  /** The generations that have fenced any of the node's data, however old. */
  readonly fences: readonly string[];
  /** A folder in the data's path that the SSH user cannot enter. */
  readonly closed: string | undefined;
  /** null: the host has a runtime. Otherwise only the superblock can be read. */
  readonly withoutRuntime: { readonly owner: DataFolderOwner | null } | null;
}

/**
 * The folders that hold a node's data. During a move, the data is in the folder that ends with ".moved". The data of
 * `generation` and its fence are found even if they were set aside. `withSetAside` adds the folders of all other
 * generations.
 */
export const listDataFolders: ReadOnlyShellScript<
  { place: HostPaths; nodeId: string; dataDir: string; generation: number; withSetAside: boolean },
  DataFolders
> = {
  name: 'listDataFolders',
  effect: 'reads',
  // A disk that cannot list a folder within this time is considered hung.
  limits: { patienceMs: progressTimeoutsMs.doubtfulDisk },
  shell: ({ place, nodeId, dataDir, generation, withSetAside }) => `data=${shellQuote(dataDir)}
aside=${shellQuote(oldGenerationFolder(dataDir, generation))}
for folder in "$data" "$data.moved" ${withSetAside ? `"$data"/${OLD_GENERATION_PREFIX}*` : '"$aside" "$aside".*'}; do
  [ ! -e "$folder" ] || ls -- "$folder/" >/dev/null || exit 1
  for name in superblock ${FORMER_SUPERBLOCK_FILE} log snapshots; do
    [ ! -e "$folder/$name" ] || { printf 'folder\\t%s\\n' "$folder"; break; }
  done
done
for folder in "$data" "$aside" "$aside".*; do
  printf 'superseded\\t%s\\n' "$(head -n 1 "$folder/${SUPERSEDED_MARKER_FILE}" 2>/dev/null)"
done
grep -hs '' "$data/${SUPERSEDED_MARKER_FILE}" "$data"/${OLD_GENERATION_PREFIX}*/${SUPERSEDED_MARKER_FILE} | sed 's/^/fence /'
for index in ${shellQuote(stagedInputsFolder(place.node(nodeId).stateDir))}/*/${STAGED_INDEX_FILE}; do
  [ ! -f "$index" ] || printf 'staged\\t%s\\t%s\\t%s\\n' "\${index%/*}" "$(cd "\${index%/*}" && echo *)" "$(head -n 1 "$index")"
done
for node in ${shellQuote(place.roots[0] ?? '')}/runtime/*/node; do [ ! -x "$node" ] || break; done
[ -x "$node" ] || { echo noRuntime; ${readSuperblockScript}; }
while [ ! -e "$data" ]; do data=$(dirname -- "$data"); done
[ ! -w "$data" ] || echo writable
[ ! -d "$data" ] || [ -x "$data" ] || printf 'closed\\t%s\\n' "$data"
`,
  read: (stdout) => {
    const lines = stdout.split('\n');
    const paths = lines.flatMap((line) => /^folder\t(.+)$/.exec(line)?.[1] ?? []);
    const staged = lines.flatMap((line) => {
      const [kind, path = '', names = '', index = ''] = line.split('\t');
      return kind === 'staged' ? { path, names: names.split(' '), index } : [];
    });
    return {
      paths,
      staged,
      isWritable: lines.includes('writable'),
      supersededBy: /^superseded\t(.+)$/m.exec(stdout)?.[1],
      fences: lines.flatMap((line) => /^fence (.+)$/.exec(line)?.[1] ?? []),
      closed: /^closed\t(.+)$/m.exec(stdout)?.[1],
      withoutRuntime: lines.includes('noRuntime') ? { owner: parseDataOwner(stdout) } : null,
    };
  },
};

async function salvage(
  { place, runtimeVersion, programPath }: SalvageInput,
  words: readonly string[],
): Promise<ScriptShell> {
  const [root = ''] = place.roots;
  const bundle = await readFile(programPath, 'utf8');
  // Wrap the bundle in a function, because the top-level variables of a script read from stdin would be global.
  const packed = await promisify(gzip)(`(function () {${bundle.replace(/^#!.*/, '')}\n})();\n`);
  return {
    // An interrupted upgrade may have left another runtime than the cluster's.
    command: sh`for node in ${place.runtime(runtimeVersion)} ${root}/runtime/*/node; do [ ! -x "$node" ] || exec "$node" - ${words}; done; echo ${`the Node runtime is missing in ${root}/runtime`} >&2; exit 1`,
    stdin: `eval(String(require('zlib').gunzipSync(Buffer.from('${packed.toString('base64')}', 'base64'))));\n`,
  };
}
