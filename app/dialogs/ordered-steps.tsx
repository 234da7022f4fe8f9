import { TextWithInlineCode } from '../ui/prose.tsx';
/** The steps of a change, in order. */
export function ChangeStepList({ runs }: { runs: readonly string[] | undefined }) {
  if (!runs?.length) return null;
  return (
    <ol
      aria-label="Steps"
      className="list-decimal rounded-lg border border-line bg-bg py-1.5 pr-3 pl-8 marker:text-faint"
    >
      {runs.map((run) => (
        <li key={run} className="py-0.5 [overflow-wrap:anywhere]">
          <TextWithInlineCode text={run} />
        </li>
      ))}
    </ol>
  );
}
