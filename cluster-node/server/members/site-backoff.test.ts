import { expect, it } from 'vitest';
import { MAX_LEADER_SITE_BACKOFF_MS, LeaderSiteBackoff } from './site-backoff.ts';

it('leadership waits longer to return to the preferred data centre each time it is lost there, until a leader there has lasted long', () => {
  const patience = new LeaderSiteBackoff(300);
  const waitAfter = (ledMs: number) => {
    patience.onLeaderInSite(0);
    patience.onLeaderInSite(ledMs);
    patience.onLeaderElsewhere(false, ledMs);
    return patience.needsCalmMs(ledMs) / 1000;
  };
  expect(patience.needsCalmMs(0)).toBe(3000);
  expect(Array.from({ length: 7 }, () => waitAfter(MAX_LEADER_SITE_BACKOFF_MS - 1))).toEqual([
    30, 120, 480, 1920, 7680, 14_400, 14_400,
  ]);
  expect(waitAfter(MAX_LEADER_SITE_BACKOFF_MS)).toBe(30);
});
