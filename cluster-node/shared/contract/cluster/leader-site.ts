/** What the nodes of a cluster with a `leaderSite` tell each other and the console. These are not Paxos messages. */
import * as z from 'zod';

/** Sent to all members once in each election timeout. */
export const siteAnnouncementSchema = z.object({
  site: z.string(),
  isInSite: z.boolean(),
  /** The sender could lead: it keeps up, has memory to spare and is not stopping. */
  isFit: z.boolean(),
  /** An operator has moved leadership to the node that the sender follows. */
  isLeaderChosen: z.boolean(),
  /** A console's operation or an injected fault is under way. */
  isHeld: z.boolean(),
  /** How much longer the sender's links and leader must remain stable. 0: they have been stable long enough. */
  needsCalmMs: z.number().min(0),
  /** The voters that the sender hears, including itself. */
  hears: z.array(z.number().int()),
  health: z.object({ syncMs: z.number(), loopLagMs: z.number(), isDiskFull: z.boolean() }),
});
export type SiteAnnouncement = z.infer<typeof siteAnnouncementSchema>;

export const leaderSiteCallSchema = z.union([
  z.object({ siteNote: siteAnnouncementSchema }),
  /** An operator has asked the sender to hand over to this member. */
  z.object({ chosenLeader: z.number().int() }),
]);
export type LeaderSiteCall = z.infer<typeof leaderSiteCallSchema>;

/** Why a leader outside the site does not hand over now. */
const leaderSiteObstacleSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['chosen', 'held', 'noCandidate']) }),
  z.object({ kind: z.literal('unsteady'), needsCalmMs: z.number() }),
]);
export type LeaderSiteObstacle = z.infer<typeof leaderSiteObstacleSchema>;

export const leaderSiteReportSchema = z.object({
  site: z.string(),
  isInSite: z.boolean(),
  /** Only a leader outside the site has this. */
  obstacle: leaderSiteObstacleSchema.optional().catch(undefined),
});
export type LeaderSiteReport = z.infer<typeof leaderSiteReportSchema>;
