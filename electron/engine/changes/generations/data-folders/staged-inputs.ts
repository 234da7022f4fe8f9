/**
 * What a recovery stages on a surviving host: the parts of its sources that the host's own disk lacks. Any console reads
 * them as more disks, which never count towards a quorum. A seed cannot serve for that, because it has no ballots and
 * so cannot be merged with a disk that returns. The node deletes them when its cluster serves again.
 */
import { hash } from 'node:crypto';
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { salvageSurveySchema } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { stagedInputsFolder } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { sha256OfFile } from '../../../hosts/ssh/upload.ts';
import { createTransferReporter } from '../../../state/operations/transfer.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { clipRanges, type DiskPart } from './pure/salvage-plan.ts';
import type { ConnectedNode } from './read-folder.ts';
import { copyFileName, type InputFiles, nodeNameOf, type SurveyedDisk } from './salvage.ts';
import { STAGED_INDEX_FILE, type StagedFolder } from './salvage-scripts.ts';

const indexSchema = z.array(
  z.object({
    memberSlot: z.number(),
    node: z.string().nullable(),
    survey: salvageSurveySchema,
    reading: z.object({ revisionBump: z.number(), purpose: z.enum(['standby', 'recovery']).optional() }).optional(),
  }),
);

type IndexEntry = z.infer<typeof indexSchema>[number];

/** The parts are durable when this resolves. The index comes last, so an interrupted upload is never read. Throws SshError. */
export async function stageInputs(
  { deps, run: { signal }, log }: ClusterStepContext,
  { on, parts }: { on: ConnectedNode; parts: readonly DiskPart<SurveyedDisk>[] },
  files: InputFiles,
): Promise<void> {
  const entries = parts.map(indexEntryOf);
  const path = `${stagedInputsFolder(on.place.node(on.member.nodeId).stateDir)}/${folderNameOf(entries)}`;
  const upload = async (localPath: string, name: string) => {
    const [remotePath, sha256, { size }] = [`${path}/${name}`, await sha256OfFile(localPath), await stat(localPath)];
    const file = { localPath, remotePath, partPath: `${remotePath}.part`, sha256, bytes: size, mode: 0o600 };
    const how = { asNode: on.place.name === 'system', onProgress: createTransferReporter(files.report) };
    await deps.port.upload({ ...file, ...how, compress: 'ifWorthIt' }, { login: on.login, signal, log });
  };
  for (const [at, { disk, withSnapshot, slots }] of parts.entries()) {
    if (withSnapshot) await upload(await files.fetch(disk, 'snapshot'), copyFileName(at, 'snapshot'));
    if (slots.length > 0) await upload(await files.fetch(disk, slots), copyFileName(at, slots));
  }
  const index = join(files.folder, `${on.member.nodeId}.json`);
  await writeFile(index, JSON.stringify(entries), { mode: 0o600 });
  await upload(index, STAGED_INDEX_FILE);
}

/** Depends only on the values, so the next attempt continues an interrupted upload, and does not fill the disk with another. */
function folderNameOf(entries: readonly IndexEntry[]): string {
  const values = entries.map(({ survey: { generationId, snapshot, chosen, accepted }, ...origin }) => ({
    ...origin,
    survey: { generationId, snapshot, chosen, accepted },
  }));
  return hash('sha256', JSON.stringify(values)).slice(0, 16);
}

function indexEntryOf({ disk, withSnapshot, slots }: DiskPart<SurveyedDisk>): IndexEntry {
  const { memberSlot, source, survey } = disk;
  const values = { chosen: clipRanges(survey.chosen, slots), accepted: clipRanges(survey.accepted, slots) };
  return {
    memberSlot,
    node: 'node' in source ? source.node : nodeNameOf(disk),
    survey: { ...survey, ...values, snapshot: withSnapshot ? survey.snapshot : null, isWhole: false },
    reading: 'reading' in source ? source.reading : undefined,
  };
}

/** `on` is missing for a folder on this computer. Skips what an interrupted deletion has left. */
export function copiesIn(folders: readonly StagedFolder[], on?: ConnectedNode): SurveyedDisk[] {
  return folders.flatMap(({ path, names, index }) =>
    (tryParseJson(indexSchema, index) ?? []).flatMap(({ memberSlot, survey, ...origin }, at) => {
      const slots = [...survey.chosen, ...survey.accepted];
      const lacksEntries = slots.length > 0 && !names.includes(copyFileName(at, slots));
      const lacksSnapshot = survey.snapshot !== null && !names.includes(copyFileName(at, 'snapshot'));
      return lacksEntries || lacksSnapshot ? [] : { memberSlot, survey, source: { ...origin, copy: { on, path, at } } };
    }),
  );
}
