import type { ListedLease } from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import { formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { Bar, UnknownValue } from '../../../../ui/figures.tsx';

/** Leases and locks on the screen are read again this often. */
export const LEASE_REFETCH_INTERVAL_MS = 2000;

export const formatSeconds = (seconds: number) => (seconds === 0 ? '0 s' : formatDuration(seconds * 1000));

/** The time until a lease ends unless it is renewed, with a bar for its share of the granted time. */
export function LeaseTimeLeft({ secondsLeft, grantedSeconds }: Pick<ListedLease, 'secondsLeft' | 'grantedSeconds'>) {
  return (
    <span className="inline-flex w-32 shrink-0 items-center gap-2 text-xs whitespace-nowrap">
      {secondsLeft === null ? (
        <UnknownValue />
      ) : (
        <>
          <Bar ratio={secondsLeft / grantedSeconds} className="w-8" />
          {formatSeconds(secondsLeft)}
        </>
      )}
    </span>
  );
}
