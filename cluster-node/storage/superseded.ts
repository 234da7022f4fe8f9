/**
 * A marker file that records that the cluster continued without this data, in a later generation
 * (contract/cluster/generation.ts). A node never starts with such a folder. The data stays, because it may hold writes
 * that the later generation lacks.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseGenerationId, isLaterGeneration } from '../shared/contract/cluster/generation.ts';
import { SUPERSEDED_MARKER_FILE } from '../shared/contract/cluster/salvage.ts';
import { writeFileDurably } from './files.ts';

export class SupersededError extends Error {
  override readonly name = 'SupersededError';

  constructor(generationId: string) {
    super(
      `a recovery or restore has superseded this node's data, in favour of generation ${parseGenerationId(generationId).number}. ` +
        "This node stays down and keeps its data. The cluster's status says what to do with it.",
    );
  }
}

/** The marker file is durable when this resolves. */
export function markDataSuperseded(dataDir: string, generationId: string): Promise<void> {
  return writeFileDurably(join(dataDir, SUPERSEDED_MARKER_FILE), Buffer.from(`${generationId}\n`));
}

/** Throws SupersededError if the folder has the marker of a later generation than `own`. */
export async function checkDataNotSuperseded(dataDir: string, own: string): Promise<void> {
  const text = await readFile(join(dataDir, SUPERSEDED_MARKER_FILE), 'utf8').catch((error: NodeJS.ErrnoException) => {
    // Other problems with the folder are detected and reported when it is opened.
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(error.code ?? '')) return null;
    throw error;
  });
  checkSupersededMarker(text, own);
}

/** Like `checkDataNotSuperseded`, given the text of the marker file. null: the file does not exist. */
export function checkSupersededMarker(text: string | null, own: string): void {
  if (text !== null && isLaterGeneration(text.trim(), own)) throw new SupersededError(text.trim());
}
