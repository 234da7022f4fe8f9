import { RENEW_CERTIFICATES_BEFORE_MS } from '../contract/conditions.ts';
import { type Subject, type Trouble, troubleOf } from './trouble.ts';

/** `endUnixMs`: when the first of a cluster's certificates expires. */
export function certificateTroubles(
  cluster: Subject,
  { endUnixMs, atUnixMs }: { endUnixMs: number; atUnixMs: number },
): Trouble[] {
  if (endUnixMs - atUnixMs > RENEW_CERTIFICATES_BEFORE_MS) return [];
  const end = `${new Date(endUnixMs).toISOString().slice(0, 16).replace('T', ' at ')} UTC`;
  return [
    atUnixMs < endUnixMs
      ? troubleOf('certificatesExpiring', cluster, [
          `The first expires on ${end}. Replace them before that, or clients will be refused.`,
          `The first would have expired on ${end}.`,
        ])
      : troubleOf('certificatesExpired', cluster, [
          `The first expired on ${end}. Replace them.`,
          `The first expired on ${end}.`,
        ]),
  ];
}
