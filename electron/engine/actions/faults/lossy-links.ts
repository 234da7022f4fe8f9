/** Some links lose a share of their messages, which the protocol must send again. */
import { percent } from './lease-words.ts';
import { faultOnLinks } from './on-links.ts';

export const lossyLinks = faultOnLinks<'lossyLinks'>({
  verb: 'Lose messages on',
  figures: ({ lossRatio }) => percent(lossRatio),
  does: 'drops a share of what it sends on these links',
  impairs: ({ links, lossRatio }) => ({ links, delayMs: 0, lossRatio }),
  proof: { withinMs: 1000, seen: 'messages are dropped', unseen: 'no message was dropped yet' },
});
