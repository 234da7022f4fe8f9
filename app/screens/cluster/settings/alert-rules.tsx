import { useQuery } from '@tanstack/react-query';
import { calls } from '../../../state/calls.ts';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

const titles = { critical: 'Critical: clients cannot write', warning: 'Warning' };

/** What the nodes send an alert for. */
export function AlertRules() {
  const { data: rules = [], error } = useQuery(calls.alerts.rules.queryOptions());
  return (
    <Card title="Rules" aside="built in, for every receiver" testId="alert-rules">
      <FailureNote failure={error} />
      {Array.from(
        Map.groupBy(rules, ({ severity }) => severity),
        ([severity, same]) => (
          <div key={severity} className="not-last:mb-3">
            <h3 className="font-medium">{titles[severity]}</h3>
            <ul className="columns-xs text-dim">
              {same.map(({ text }) => (
                <li key={text}>{text}</li>
              ))}
            </ul>
          </div>
        ),
      )}
    </Card>
  );
}
