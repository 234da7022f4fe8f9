import { Prose } from '../ui/prose.tsx';
/** The steps of a change, in order. */
export function InOrder({ runs }: { runs: readonly string[] | undefined }) {
  if (!runs?.length) return null;
  return (
    <section aria-label="Steps">
      <h3 className="mb-1 text-xs font-semibold text-dim">Steps, in this order</h3>
      <ol className="list-decimal rounded-lg border border-line bg-bg py-1.5 pr-3 pl-8 marker:text-faint">
        {runs.map((run) => (
          <li key={run} className="py-0.5 [overflow-wrap:anywhere]">
            <Prose text={run} />
          </li>
        ))}
      </ol>
    </section>
  );
}
