/** Turns what an operator has typed into a node's selection of changes, and checks that the node has applied it. */
import type {
  InspectionAnswer,
  InspectionRequest,
} from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  isTestKey,
  type KeySelection,
  TEST_KEY_COMMON_PREFIX,
} from '../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { isAuthorNamed } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { toRawKey } from './key-forms.ts';

export const EMPTY_CHANGE_FILTER = { fromUnixMs: null, toUnixMs: null, by: '', onlyDeletions: false };

/** By default, Synod's own test keys are hidden unless the prefix or a pattern asks for them. */
export function toRawKeySelection({ prefix, match = [], hidesTestKeys }: KeySelection) {
  const namesTestKeys = [prefix, ...match].some((text) => text.includes(TEST_KEY_COMMON_PREFIX));
  return { prefix: toRawKey(prefix), match: match.map(toRawKey), hidesTestKeys: hidesTestKeys ?? !namesTestKeys };
}

/** Filters out the extra changes that 0.4.0 nodes return: partial matches of the author's name, and test keys. */
export async function fetchSelectedKeyChanges(
  client: EtcdClient,
  request: InspectionRequest<'Changes'>,
): Promise<InspectionAnswer<'Changes'>> {
  const { by, match = [], hidesTestKeys } = request;
  const { appliesPatterns, ...page } = await client.inspect('Changes', request);
  if (appliesPatterns) return page;
  if (match.length > 0) throw new EtcdCallError('refused', 'it ignores patterns', { refusal: 'unknownMethod' });
  const changes = page.changes
    .filter(({ stamp }) => by === '' || (stamp !== null && isAuthorNamed(stamp.author, by)))
    .filter(({ prefix }) => !(hidesTestKeys && isTestKey(prefix)));
  return { ...page, changes };
}

/** Throws EtcdCallError `unknownMethod` if the node ignores patterns, because it would undo all keys of the prefix. */
export async function requirePatternSupport(client: EtcdClient, { match = [] }: KeySelection): Promise<void> {
  if (match.length > 0)
    await fetchSelectedKeyChanges(client, {
      ...EMPTY_CHANGE_FILTER,
      prefix: '',
      match,
      upTo: 0,
      limit: 1,
      serializable: true,
    });
}
