/** Turns what an operator has typed into a node's selection of changes. */
import {
  type KeySelection,
  TEST_KEY_COMMON_PREFIX,
} from '../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { toRawKey } from './key-forms.ts';

export const EMPTY_CHANGE_FILTER = { fromUnixMs: null, toUnixMs: null, by: '', onlyDeletions: false };

/** By default, Synod's own test keys are hidden unless the prefix or a pattern asks for them. */
export function toRawKeySelection({ prefix, match = [], hidesTestKeys }: KeySelection) {
  const namesTestKeys = [prefix, ...match].some((text) => text.includes(TEST_KEY_COMMON_PREFIX));
  return { prefix: toRawKey(prefix), match: match.map(toRawKey), hidesTestKeys: hidesTestKeys ?? !namesTestKeys };
}
