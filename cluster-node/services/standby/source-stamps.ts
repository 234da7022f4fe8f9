/** The times and authors of a source's revisions, which etcd's watch does not carry. */
import type { StoredStamp } from '../../kv/stamps.ts';
import type { SourceAccess, StandbyClock } from './source.ts';

/** A call returns all stamps so far, so a busy source gets one call for all revisions of this period. */
const ASK_EVERY_MS = 20;

/** Returns the lookup for one watch. Ask for revisions in their order. null: the source has not recorded it. */
export function createStampLookup(source: Pick<SourceAccess, 'stamps'>, clock: Omit<StandbyClock, 'nowUnixMs'>) {
  /** null: the source reports no stamps. */
  let page: readonly (StoredStamp | null)[] | null = [];
  let [first, askedAtMs] = [0, -Infinity];
  return async (revision: number): Promise<StoredStamp | null> => {
    if (page !== null && revision >= first + page.length) {
      const waitMs = askedAtMs + ASK_EVERY_MS - clock.nowMs();
      if (waitMs > 0) await clock.sleep(waitMs);
      [first, askedAtMs] = [revision, clock.nowMs()];
      page = await source.stamps(revision);
      if (page?.length === 0) throw new Error(`the source's node does not have revision ${revision} yet`);
    }
    return page?.[revision - first] ?? null;
  };
}
