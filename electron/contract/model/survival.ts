/** What a cluster survives in terms of its hosts' labels, and where its leader is. */
import * as z from 'zod';
import { remediesSchema } from './remedies.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** For one key of labels, such as `rack`. */
export const domainToleranceSchema = z.object({
  key: stringOf('name'),
  /** The label values whose loss stops writes. */
  stopsWrites: z.array(stringOf('name')),
  /** The values for which that is unknown, because labels or reports are missing. */
  unknown: z.array(stringOf('name')),
  /** Such as "The loss of rack r1 stops writes." */
  text: stringOf('text'),
});
export type DomainTolerance = z.infer<typeof domainToleranceSchema>;

/** Whether writes continue after the loss of any single failure domain. */
export function survivesAnyDomainLoss({ stopsWrites, unknown }: DomainTolerance): boolean {
  return stopsWrites.length + unknown.length === 0;
}

/** Describes the losses that a planned cluster tolerates. The other losses are in the plan's warnings. */
export function describeToleratedLosses({
  survival = [],
}: {
  readonly survival?: readonly DomainTolerance[] | undefined;
}): string[] {
  return survival.filter(survivesAnyDomainLoss).map(({ text }) => text);
}

export const leaderSiteViewSchema = z.object({
  site: z.string(),
  /** null: no leader is known. */
  isThere: z.boolean().nullable(),
  /** Where the leader is, and why it stays there. */
  text: z.string(),
  remedies: remediesSchema,
});
export type LeaderSiteView = z.infer<typeof leaderSiteViewSchema>;
