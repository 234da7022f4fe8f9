/** Messages on some links arrive late, as between distant sites. */
import { faultOnLinks } from './on-links.ts';

export const slowLinks = faultOnLinks<'slowLinks'>({
  verb: 'Slow down',
  figures: ({ delayMs, jitterMs }) => (jitterMs > 0 ? `${delayMs} ± ${jitterMs} ms` : `${delayMs} ms`),
  does: 'delays what it sends on these links',
  impairs: ({ links, delayMs, jitterMs }) => ({ links, delayMs: delayMs + jitterMs, lossRatio: 0 }),
  proof: { withinMs: 1000, seen: 'messages are delayed', unseen: 'nothing was sent on these links yet' },
});
