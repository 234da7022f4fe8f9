import type { ReactNode } from 'react';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { AuditEntry } from '../../../electron/contract/state/audit.ts';
import { describeAuthor } from '../../../electron/contract/model/authors.ts';
import { withLineBreakHints } from '../../ui/breakable.tsx';
import { remedyHints } from '../../ui/hints.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { formatDateTime } from '../../words/format.ts';
import { StepStateIcon } from '../operation-progress.tsx';

/** One audit entry in full: its steps, and each command with host and exit code. */
export function AuditDetails({ entry }: { entry: AuditEntry }) {
  const { steps, commands, nextStep, remedies } = entry;
  return (
    <div className="grid gap-2.5 rounded-lg border border-line bg-bg px-3 py-2.5" data-testid="audit-details">
      <p className="flex flex-wrap gap-x-5 gap-y-1 text-xs text-dim">
        <span>
          {describeAuthor(entry)}, {formatDateTime(entry.startedAtUnixMs)}
        </span>
        <span className="font-mono">{entry.operationId}</span>
        {entry.plan !== null && <span className="font-mono">plan {entry.plan}</span>}
      </p>
      {nextStep && (
        <div>
          <p className="eyebrow mb-1">Advice given when the operation failed</p>
          <p className="text-xs whitespace-pre-line [overflow-wrap:anywhere]">
            <TextWithInlineCode text={nextStep} />
            {remedyHints(remedies)}
          </p>
        </div>
      )}
      {steps.length > 0 && (
        <Part title="Steps" of={entry}>
          {steps.map((step) => (
            <tr key={`${step.host} ${step.step}`} className="align-top">
              <td className="pr-3 whitespace-nowrap text-dim">{step.host ?? 'cluster'}</td>
              <td className="w-full pr-3">
                <span className="inline-flex items-center gap-1.5 align-top font-medium">
                  <StepStateIcon state={step.state} className="size-3" />
                  {step.step}
                </span>{' '}
                {step.detail !== null && (
                  <span className="whitespace-pre-line text-dim">{withLineBreakHints(step.detail)}</span>
                )}
              </td>
              <td className="text-right whitespace-nowrap text-faint">
                {step.tookMs === null ? step.state : formatDuration(step.tookMs)}
              </td>
            </tr>
          ))}
        </Part>
      )}
      {commands.length > 0 && (
        <Part title="Commands" of={entry}>
          {commands.map((command, at) => (
            // oxlint-disable-next-line react/no-array-index-key -- a list that is never reordered
            <tr key={at} className="align-top font-mono text-xs">
              <td className="pr-3 whitespace-nowrap text-dim">{command.host}</td>
              <td className="w-full pr-3 [overflow-wrap:anywhere]">{command.command}</td>
              <td className="pr-3 whitespace-nowrap text-dim">
                {command.exitCode === null ? 'exit code unknown' : `exit ${command.exitCode}`}
              </td>
              <td className="text-right whitespace-nowrap text-faint">{formatDuration(command.tookMs)}</td>
            </tr>
          ))}
        </Part>
      )}
      {steps.length === 0 && commands.length === 0 && (
        <p className="text-xs text-dim">
          {entry.isOfOtherConsole
            ? 'Another console made this change. Only that console has its steps and commands.'
            : 'No commands ran on hosts.'}
        </p>
      )}
    </div>
  );
}

function Part({ title, of, children }: { title: string; of: AuditEntry; children: ReactNode }) {
  return (
    <div>
      <p className="eyebrow mb-1">{title}</p>
      <ScrollRegion label={`${title} of ${of.title}`} className="max-h-72 overflow-auto">
        <table className="w-full text-left text-xs">
          <tbody>{children}</tbody>
        </table>
      </ScrollRegion>
    </div>
  );
}
