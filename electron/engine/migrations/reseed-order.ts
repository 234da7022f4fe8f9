/** Releases before 0.9.0 stacked the unfinished restores and recoveries that a recovery had replaced, newest first. */
import * as z from 'zod';

const orderSchema = z.looseObject({
  generation: z.looseObject({ number: z.number(), startedAtUnixMs: z.number() }),
  fenced: z.array(z.looseObject({ nodeId: z.string() })),
});
const stackedSchema = orderSchema.extend({ replaced: z.array(orderSchema).min(1) });

/**
 * Returns one attempt in place of the stack. Those releases replaced a request without proof that it had not
 * committed, so the attempt can only be finished, even if its abandonment had begun.
 */
export function migrateReseedOrder(order: unknown): unknown {
  const stacked = stackedSchema.safeParse(order).data;
  if (stacked === undefined) return order;
  const { replaced, abandon: _, ...newest } = stacked;
  const fenced = new Map([newest, ...replaced].flatMap((one) => one.fenced).map((node) => [node.nodeId, node]));
  return { ...newest, cannotBeAbandoned: true, fenced: [...fenced.values()], before: replaced.at(-1)?.['before'] };
}
