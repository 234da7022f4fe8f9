/** Restores a cluster in place: what would change, a typed confirmation, then the progress. */
import { skipToken, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import type { RestorePreview, RestoreSource } from '../../../../electron/contract/restore.ts';
import { SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { InOrder } from '../../../actions/in-order.tsx';
import { WorkDialog } from '../../../actions/work-dialog.tsx';
import { calls } from '../../../state/calls.ts';
import { engine } from '../../../state/connection.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Objections } from '../../../ui/objections.tsx';
import { useConfirmation } from './confirmation.tsx';

interface Opened {
  readonly cluster: ClusterView;
  readonly onClose: () => void;
}

/** `file`: the backup that is selected at first. Without it, that of an unfinished restore is. */
export function RestoreFileDialog({ cluster, onClose, file }: Opened & { file?: string }) {
  const unfinished = cluster.remedies?.find(({ command }) => command)?.command;
  const chosen = useBackupSource(file ?? (unfinished?.kind === 'restore' ? unfinished.file : undefined));
  const { path, picked } = chosen;
  const source = path === null ? null : ({ kind: 'backup', path, name: picked?.from } as const);
  return (
    <RestoreDialog {...{ cluster, onClose, source }} title={`Restore a backup into ${cluster.name}`} run="Restore">
      {(reset, failure) =>
        picked === null ? (
          <SourcePicker source={chosen} />
        ) : (
          <>
            <p className="flex items-center gap-3">
              <code className="min-w-0 flex-1 font-mono text-xs [overflow-wrap:anywhere]">{picked.from}</code>
              <Button
                size="sm"
                onClick={() => {
                  reset();
                  chosen.pick(null);
                }}
              >
                Select another file
              </Button>
            </p>
            <SourceProgress source={chosen} failure={failure} />
          </>
        )
      }
    </RestoreDialog>
  );
}

export function GoBackDialog({ cluster, onClose, generation }: Opened & { generation: number }) {
  const source = { kind: 'setAside', generation } as const;
  return (
    <RestoreDialog
      {...{ cluster, onClose, source }}
      title={`Go back to earlier data of ${cluster.name}`}
      run="Go back"
    />
  );
}

function RestoreDialog(
  props: Opened & {
    /** null: not selected yet. */
    source: RestoreSource | null;
    title: string;
    run: string;
    /** Selects the source. It gets a function that takes the confirmation back, and why the preview has failed. */
    children?: (reset: () => void, failure: Error | null) => ReactNode;
  },
) {
  const { clusterId, name } = props.cluster;
  const request = props.source && { clusterId, source: props.source };
  const {
    data: preview,
    error,
    isFetching,
  } = useQuery(calls.restores.preview.queryOptions({ input: request ?? skipToken }));
  const confirmation = useConfirmation(name, 'its data is replaced');
  const isPossible = preview?.refusals.length === 0;
  return (
    <WorkDialog
      onClose={props.onClose}
      size="lg"
      title={props.title}
      description="The cluster keeps its hosts, ports and certificates. Its present data is set aside, not deleted."
      run={props.run}
      look="dangerSolid"
      mayRun={isPossible && confirmation.isGiven}
      call={() =>
        request === null
          ? Promise.reject(new Error('nothing is selected'))
          : engine().restores.run({ ...request, ...confirmation.order, consent: preview?.consent })
      }
    >
      {props.children?.(confirmation.reset, error)}
      {isFetching && <Busy>Comparing with {name}. Nothing is changed…</Busy>}
      <FailureNote failure={error} />
      {preview && <PreviewView preview={preview} />}
      {isPossible && confirmation.fields}
    </WorkDialog>
  );
}

function PreviewView({ preview }: { preview: RestorePreview }) {
  return (
    <div className="grid gap-3" data-testid="restore-preview">
      <ul className="grid gap-1 rounded-lg border border-line bg-bg px-3 py-2 [overflow-wrap:anywhere]">
        {preview.facts.map((fact) => (
          <li key={fact} className="not-last:font-medium last:text-dim">
            {fact}
          </li>
        ))}
      </ul>
      <Objections refusals={preview.refusals} warnings={preview.warnings} remedies={preview.remedies} />
      <InOrder runs={preview.runs} />
    </div>
  );
}
