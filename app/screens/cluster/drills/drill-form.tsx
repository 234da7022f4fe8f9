/** Starts a drill on the cluster, with the consent that its steps need. */
import { useState } from 'react';
import {
  type DrillPreview,
  type DrillInput,
  MAX_DRILL_REPETITIONS,
  MAX_DRILL_SEED,
} from '../../../../electron/contract/drills/drills.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { startDrillSeries } from '../../../dialogs/drills/series.ts';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { engineCalls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { TextField } from '../../../ui/field.tsx';
import { remedyHints } from '../../../ui/hints.tsx';
import { RefusalsAndWarnings } from '../../../ui/objections.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { Paragraphs } from '../../../ui/prose.tsx';
import { RoleNote } from '../../../ui/role-note.tsx';
import { TermList } from '../../../ui/term-list.tsx';
import type { FormFields } from '../../../ui/use-form.ts';
import { INCOMPLETE_FORM, roleObstacle, UNCHECKED_DRILL } from '../../../words/obstacles.ts';
import type { DrillValidation } from './use-check.ts';

/** As typed. "": a random seed; one run. */
export interface DrillSeedFields {
  readonly seed: string;
  readonly runs: string;
}

/** null: a field is not a whole number within the limits. */
export function parseDrillSeedFields(
  { seed, runs }: DrillSeedFields,
  randomSeed: number,
): { seed: number | null; runs: number | null } {
  const whole = (text: string, min: number, max: number) =>
    /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? Number(text) : null;
  return {
    seed: whole(seed.trim() || String(randomSeed), 0, MAX_DRILL_SEED),
    runs: whole(runs.trim() || '1', 1, MAX_DRILL_REPETITIONS),
  };
}

export function DrillForm(props: {
  cluster: ClusterView;
  given: DrillInput;
  check: DrillValidation;
  seeds: FormFields<DrillSeedFields>;
}) {
  const { cluster, given, seeds } = props;
  const { preview, isCurrent } = props.check;
  const [isAsking, setAsking] = useState(false);
  const { seed, runs } = parseDrillSeedFields(seeds.values, given.seed);
  const mayRun = isCurrent && seed !== null && runs !== null && preview?.refusals.length === 0;
  return (
    <div className="grid content-start gap-3">
      <div className="grid grid-cols-[6rem_3.5rem_minmax(0,1fr)] items-start gap-2">
        <TextField
          label="Seed"
          placeholder={String(given.seed)}
          inputMode="numeric"
          {...seeds.field('seed')}
          problem={seed === null ? `0 to ${MAX_DRILL_SEED}` : null}
        />
        <TextField
          label="Runs"
          placeholder="1"
          inputMode="numeric"
          {...seeds.field('runs')}
          problem={runs === null ? `1 to ${MAX_DRILL_REPETITIONS}` : null}
        />

        <Button
          needsEngine
          variant="fault"
          className="mt-5 max-w-full justify-self-end"
          writes="data"
          data-testid="drill-run"
          obstacle={
            roleObstacle('This drill', preview?.role) ||
            (!mayRun && (seed === null || runs === null ? INCOMPLETE_FORM : UNCHECKED_DRILL))
          }
          onClick={() => setAsking(true)}
        >
          <span className="truncate">Run on {cluster.name}…</span>
        </Button>
      </div>
      {preview !== null && <DrillPreviewView preview={preview} />}
      {isAsking && <DrillDialog {...{ cluster, given }} runs={runs ?? 1} onClose={() => setAsking(false)} />}
    </div>
  );
}

function DrillDialog({
  cluster: { name },
  given,
  runs,
  onClose,
}: ClusterDialogProps & { given: DrillInput; runs: number }) {
  const repeats =
    runs > 1
      ? ` The drill runs ${runs} times, but stops at the first run that does not pass. If the drill picks nodes or times at random, they can differ between runs.`
      : '';
  return (
    <ChangeDialog
      onClose={onClose}
      size="lg"
      title={`Run a drill on ${name}`}
      description={`The drill injects real faults, which also affect the cluster's own clients.${repeats}`}
      verb="Run the drill"
      variant="faultSolid"
      testId="preview-run"
      terms={{ asksWhy: true }}
      order={given}
      preview={{
        ask: engineCalls.drills.check.call,
        follows: 'cluster',
        render: (preview) => <Consequences preview={preview} />,
        terms: (preview) => ({
          title: `Run ${preview.name} on ${name}`,
          needs: preview.role,
          accept: [
            commandsOf(preview).length > 0 && {
              label: 'Allow these commands',
              text: 'Commands on this computer run under your account, and commands on a host run as its SSH user. Synod cannot check what they do.',
            },
            preview.stopsWrites !== null && { label: 'Accept that writes stop' },
          ],
          confirm: preview.deletesData !== null && { name, that: 'a node will be deleted' },
          ...(preview.stopsWrites !== null && { verb: 'Run the drill and stop writes', variant: 'dangerSolid' }),
        }),
      }}
      run={(order, { shown, confirmName, why }) => {
        const agreed = { mayStopWrites: shown.stopsWrites !== null, allowCommands: commandsOf(shown).length > 0 };
        return startDrillSeries({ ...order, ...agreed, confirmName, why }, runs);
      }}
    />
  );
}

function Consequences({ preview }: { preview: DrillPreview }) {
  const { steps, effects, expects, aborts, stopsWrites, deletesData, layers = [], load, probes = [] } = preview;
  const setup = [...layers, ...(load ? [`Load: ${load}`] : []), ...probes.map((probe) => `Probe ${probe}`)];
  const terms = {
    Setup: setup.length > 0 && <Paragraphs texts={setup} />,
    'Pass criteria': expects.join(' · '),
    'Aborted if': aborts.join(', or '),
    'To undo': 'Stop the drill. A drill removes the faults that it injected, no matter how it ends.',
  };
  return (
    <>
      <RefusalsAndWarnings {...preview} />
      <MessageList tone="danger" items={[stopsWrites, deletesData].filter((text) => text !== null)} />
      {commandsOf(preview).map(([label, command]) => (
        <div key={label} className="text-xs">
          <p className="text-dim">{label}:</p>
          <pre className="mt-1 rounded-md border border-line bg-bg px-2 py-1 font-mono whitespace-pre-wrap [font-variant-ligatures:none] [overflow-wrap:anywhere]">
            {command}
          </pre>
        </div>
      ))}

      <ol aria-label="Steps" className="rounded-lg border border-line bg-bg [overflow-wrap:anywhere]">
        {steps.map((step) => (
          <li key={step} className="grid grid-cols-[2fr_3fr] gap-3 border-line px-3 py-1.5 not-first:border-t">
            <span className="font-medium">{step}</span>
            {effects?.find((one) => one.step === step)?.text}
          </li>
        ))}
      </ol>
      <TermList rows={Object.entries(terms)} />
    </>
  );
}

/** Each command with a label that says where and when it runs. */
function commandsOf(preview: DrillPreview): (readonly [string, string])[] {
  const { stepCommands = [], commands = [] } = preview;
  return [
    ...stepCommands.flatMap(({ on, run, undo }, at) => [
      [`Command ${at + 1} runs on ${on}`, run] as const,
      [`To undo command ${at + 1}`, undo] as const,
    ]),
    ...commands.map(
      ({ probe, host, command }) =>
        [`Probe ${probe} runs repeatedly on ${host ?? "the console's computer"}`, command] as const,
    ),
  ];
}

/** What keeps a drill from running. */
export function DrillPreviewView({ preview }: { preview: DrillPreview }) {
  return (
    <div className="grid gap-2" data-testid="drill-preview">
      <RoleNote what="Running or saving this drill" needs={preview.role} className="text-xs" />
      {preview.warnings.length > 0 && <p className="text-xs text-warn">{preview.warnings.join(' ')}</p>}
      {preview.refusals.length > 0 && (
        <p className="text-xs text-bad">The drill cannot run now. {preview.refusals.join(' ')}</p>
      )}
      <p className="text-xs empty:hidden">{remedyHints(preview.remedies)}</p>
    </div>
  );
}
