/** Converts a stored post-mortem. */
import type { IncidentExplanation } from '../../contract/incidents/causes.ts';

const KEY_IN_SENTENCE = / under "(.+?)"(?![^\s,.;:)])| keys under (.+?) were deleted in revision/gs;

/** Releases up to 0.8.0 did not list the key names in an explanation's sentences. */
export function migratePostMortem<Stored extends { explanation: IncidentExplanation }>(stored: Stored): Stored {
  const { explanation } = stored;
  if (explanation.keyNames !== undefined) return stored;
  const keyNames = textsIn(explanation).flatMap((text) =>
    [...text.matchAll(KEY_IN_SENTENCE)].map(([, quoted, plain = '']) => quoted ?? plain),
  );
  return { ...stored, explanation: { ...explanation, keyNames: [...new Set(keyNames)] } };
}

function textsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
}
