import { useMutation } from '@tanstack/react-query';
import { Check, CircleHelp, TriangleAlert, X } from 'lucide-react';
import { useEffect } from 'react';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { type HostCheckFix, type HostCheckResult, hostCheckTitle } from '../../../electron/contract/changes/checks.ts';
import { useOperation } from '../../live/operations.ts';
import { engine } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { Collapsible } from '../../ui/collapsible.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { RoleNote } from '../../ui/role-note.tsx';
import { OperationProgress } from '../operation-progress.tsx';

export const hostCheckVerdictStyles = {
  pass: { icon: Check, tone: 'text-ok' },
  warn: { icon: TriangleAlert, tone: 'text-warn' },
  fail: { icon: X, tone: 'text-bad' },
  unknown: { icon: CircleHelp, tone: 'text-unknown' },
} as const;

export function HostCheckVerdictMark({ verdict }: Pick<HostCheckResult, 'verdict'>) {
  const { icon: Icon, tone } = hostCheckVerdictStyles[verdict];
  return (
    <span>
      <Icon aria-hidden className={cn('mt-0.5 size-4', tone)} />
      <span className="sr-only">{verdict}: </span>
    </span>
  );
}

/** Results of a host check, with next steps for problems. `onFixed` is called after a fix, to check again. */
export function HostCheckResults(props: { hostId: string; items: readonly HostCheckResult[]; onFixed: () => void }) {
  return (
    <ul className="overflow-hidden rounded-lg border border-line" aria-label="Check">
      {props.items.map((item) => (
        <li key={item.check} className="grid grid-cols-[18px_130px_1fr] gap-2 px-3 py-1.5 not-first:border-t">
          <HostCheckVerdictMark verdict={item.verdict} />
          <span className="font-medium">{hostCheckTitle(item.check)}</span>
          <div className="min-w-0 text-dim">
            <span className="break-words">{item.found}</span>
            {item.nextStep !== null && <TextWithInlineCode className="block text-text" text={item.nextStep} />}
            {item.fix !== null && (
              <CheckFixView hostId={props.hostId} check={item.check} fix={item.fix} onFixed={props.onFixed} />
            )}
          </div>
        </li>
      ))}
    </ul>
  );
}

/** Offers to fix a problem on a host. Shows the exact commands and how to undo them, then runs them. */
function CheckFixView(props: { hostId: string; check: string; fix: HostCheckFix; onFixed: () => void }) {
  const { hostId, check, fix, onFixed } = props;

  const fixing = useMutation({
    mutationFn: () => runChange(engine, { kind: 'hostFix', hostId, check, fixId: fix.fixId, commands: fix.commands }),
  });
  const operation = useOperation(fixing.data?.operationId ?? null);
  const state = operation?.state;
  useEffect(() => {
    if (state === 'succeeded') onFixed();
  }, [state, onFixed]);
  const run = () => fixing.mutate();
  return (
    <Collapsible title={fix.title}>
      <div className="grid gap-2 rounded-md border border-line bg-bg p-2.5">
        <Lines label="Commands, run as root" lines={fix.commands} />
        <Lines label="To undo" lines={fix.undo} />
        <FailureNote failure={fixing.error} />
        <RoleNote what="Running these commands" needs="hostFix" />
        {operation === null ? (
          <Button needs="hostFix" size="sm" className="justify-self-start" disabled={fixing.isPending} onClick={run}>
            Run these commands
          </Button>
        ) : (
          <OperationProgress operation={operation} />
        )}
      </div>
    </Collapsible>
  );
}

function Lines({ label, lines }: { label: string; lines: readonly string[] }) {
  return (
    <span className="block">
      <span className="text-xs text-faint">{label}</span>
      <code className="block font-mono text-xs break-all whitespace-pre-wrap text-text">{lines.join('\n')}</code>
    </span>
  );
}
