/** Components shared by the views of running, finished and simulated drills. */
import {
  type DrillOutcome,
  type DrillPicture,
  type DrillVerdict,
  type Expectation,
  holdsWord,
} from '../../../../electron/contract/drills.ts';
import { cn } from '../../../ui/class-names.ts';
import { TableHead } from '../../../ui/table-head.tsx';

export const verdictTones: Record<DrillVerdict, string> = {
  pass: 'text-ok',
  fail: 'text-bad',
  aborted: 'text-warn',
  notInjected: 'text-warn',
  unknown: 'text-unknown',
};

export function Verdict({
  verdict,
  summary,
  testId = 'drill-verdict',
}: Pick<DrillOutcome, 'verdict' | 'summary'> & { testId?: string }) {
  return (
    <p className={cn('font-semibold text-balance', verdictTones[verdict])} data-testid={testId}>
      {summary}
    </p>
  );
}

/** The first cell names its row. `failed` names the rows to mark. */
export function TextTable({
  head,
  rows,
  failed,
}: {
  head: readonly string[];
  rows: readonly (readonly string[])[];
  failed?: readonly string[];
}) {
  return (
    <table className="w-full border-collapse text-left text-xs">
      <TableHead columns={head} />
      <tbody>
        {rows.map((row) => (
          <tr
            key={row[0]}
            className={cn('border-t border-line align-top', failed?.includes(row[0] ?? '') && 'text-bad')}
          >
            {head.map((name, at) => (
              <td key={name} className="py-1 pr-3 text-balance">
                {row[at]}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Expectations({ expectations }: { expectations: readonly Expectation[] }) {
  const rows = expectations.map(({ name, wanted, seen, holds }) => [name, wanted, seen, holdsWord(holds)]);
  const failed = expectations.filter(({ holds }) => holds === false).map(({ name }) => name);
  return <TextTable head={['expectation', 'wanted', 'seen', 'holds']} rows={rows} failed={failed} />;
}

export function Steps({ steps }: Pick<DrillOutcome, 'steps'>) {
  const rows = steps.map(({ step, startedAtMs, outcome }) => [
    step,
    `${(startedAtMs / 1000).toFixed(1)}\u00a0s`,
    outcome,
  ]);
  return <TextTable head={['step', 'at', 'result']} rows={rows} />;
}

/** The engine draws it, so the console and the saved report show the same picture. */
export function Picture({ title, svg }: DrillPicture) {
  return (
    <figure>
      <figcaption className="mb-1 text-xs text-dim">{title}</figcaption>
      <img
        alt={`Chart: ${title}`}
        src={`data:image/svg+xml,${encodeURIComponent(svg)}`}
        className="w-full max-w-[1040px]"
      />
    </figure>
  );
}
