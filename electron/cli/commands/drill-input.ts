/** Finds the text of the drill that a command names. */
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { MAX_DRILL_CHARACTERS, MAX_SEED } from '../../contract/drills.ts';
import { operationIdSchema } from '../../contract/model.ts';
import { UsageError } from '../context.ts';
import { localPath } from '../local-path.ts';
import type { ReadingClient } from '../reading-client.ts';
import { readText } from '../text-input.ts';

/** `seed`: that of the earlier run, if `given` names one. Throws UsageError. */
export async function findDrill(
  client: ReadingClient,
  given: string,
): Promise<{ text: string; source: string; seed?: number }> {
  if (given === '-' || existsSync(localPath(given)))
    return readText(given, { what: 'a drill file', maxCharacters: MAX_DRILL_CHARACTERS });
  const drills = await client.drills.list();
  const found = drills.find(({ name }) => name === given);
  if (found !== undefined) return { text: found.text, source: given };
  if (operationIdSchema.safeParse(given).success) {
    const { text, seed } = await client.drills.report({ operationId: given });
    return { text, source: given, seed };
  }
  throw new UsageError(
    `there is no file and no drill "${given}". There are: ${drills.map(({ name }) => name).join(', ')}`,
  );
}

export async function seeded(client: ReadingClient, given: string, options: { readonly seed?: number }) {
  const found = await findDrill(client, given);
  return { ...found, seed: options.seed ?? found.seed ?? randomInt(MAX_SEED) };
}
