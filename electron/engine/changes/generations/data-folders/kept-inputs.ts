/**
 * This console's copies of what recoveries have downloaded, kept until a new generation has served. A seed has no
 * ballots, so only these copies can be merged with a disk that returns. They never count towards a quorum.
 */
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { salvageSurveySchema } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { syncFolder, writeDurably } from '../../../state/computer/private-files.ts';
import { clipRanges, type SalvagePlan } from './pure/salvage-plan.ts';
import { downloadedFiles, nodeNameOf, type SurveyedDisk } from './salvage.ts';

const INDEX_FILE = 'sources.json';
const indexSchema = z.array(
  z.object({ memberSlot: z.number(), node: z.string().nullable(), survey: salvageSurveySchema }),
);

/** Moves the folder with the files that were downloaded for this plan to `to`, where they can be used as sources. */
export async function keepInputs(
  { base, takes }: SalvagePlan<SurveyedDisk>,
  folder: string,
  to: string,
): Promise<void> {
  // Earlier copies stay where they are. They follow the disks, whose positions name the files.
  const index = [...takes]
    .filter(([{ source }]) => !('copy' in source))
    .map(([disk, taken], at) => {
      const files = downloadedFiles(folder, at);
      const slots = existsSync(files.entries) ? taken : [];
      const { snapshot, chosen, accepted } = disk.survey;
      const survey = {
        ...disk.survey,
        snapshot: disk === base && existsSync(files.snapshot) ? snapshot : null,
        chosen: clipRanges(chosen, slots),
        accepted: clipRanges(accepted, slots),
        isWhole: false,
      };
      return { memberSlot: disk.memberSlot, node: nodeNameOf(disk), survey };
    });
  await writeDurably(join(folder, INDEX_FILE), JSON.stringify(index));
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  await rename(folder, to);
  await syncFolder(dirname(to));
}

/** `parent` has a folder for each recovery. It is deleted at any moment once a new generation has served. */
export async function keptInputsIn(parent: string): Promise<SurveyedDisk[]> {
  const names = (await readdir(parent).catch(nullIfMissing)) ?? [];
  return (await Promise.all(names.map((name) => copiesIn(join(parent, name))))).flat();
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}

/** Skips what an interrupted deletion has left. */
async function copiesIn(folder: string): Promise<SurveyedDisk[]> {
  const text = await readFile(join(folder, INDEX_FILE), 'utf8').catch(nullIfMissing);
  const index = text === null ? null : tryParseJson(indexSchema, text);
  return (index ?? []).flatMap(({ memberSlot, node, survey }, at) => {
    const copy = downloadedFiles(folder, at);
    const lacksEntries = survey.chosen.length + survey.accepted.length > 0 && !existsSync(copy.entries);
    const lacksSnapshot = survey.snapshot !== null && !existsSync(copy.snapshot);
    return lacksEntries || lacksSnapshot ? [] : { memberSlot, survey, source: { copy, node } };
  });
}
