import type { FaultView } from '../contract/model.ts';
import { formatTime } from '../contract/times.ts';
import type { Lines } from './lines.ts';
import { table } from './table.ts';

/** `until` is the deadline of an active fault, or when any other fault ended. Times are local, as `--from` expects. */
export function faultTable(faults: readonly FaultView[]): Lines {
  if (faults.length === 0) return 'No faults.';
  const rows = faults.map(({ faultId, state, title, injectedAtUnixMs, endedAtUnixMs, healsAtUnixMs }) => [
    faultId,
    state,
    title,
    formatTime(injectedAtUnixMs),
    formatTime(endedAtUnixMs ?? healsAtUnixMs),
  ]);
  const failures = faults.flatMap(({ faultId, command }) =>
    command?.failure ? `${faultId}: ${command.failure.message} ${command.failure.nextStep}` : [],
  );
  return [table(['fault', 'state', 'what', 'from', 'until'], rows), failures].flat();
}
