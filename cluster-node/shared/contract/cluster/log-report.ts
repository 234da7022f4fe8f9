/** What nodes tell each other to compare their logs (server/state/log-comparison.ts). It is not a Paxos message. */
import * as z from 'zod';

const whole = z.number().int().min(0);

export const logChecksumReportSchema = z.object({
  /** The sender's last applied slot, and its running checksum there. */
  slot: whole,
  checksum: whole,
  /**
   * The sender's checksum at the receiver's last reported slot, once the sender has applied that slot. `checksum` null:
   * it is no longer known.
   */
  echo: z.object({ slot: whole, checksum: whole.nullable() }).nullable(),
  /** The sender wants a report in return, at once. */
  asks: z.boolean(),
  /** The leader's ballot under which the sender may serve; null: it may not. */
  servesUnder: whole.nullable(),
  /** The sender knows that it differs from a majority. */
  isOdd: z.boolean(),
  /** The receiver differs from the sender, and a majority agrees with the sender. */
  outvotes: z.boolean(),
});
export type LogChecksumReport = z.infer<typeof logChecksumReportSchema>;
