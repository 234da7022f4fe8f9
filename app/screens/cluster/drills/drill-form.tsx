/** Starts a drill on the cluster, with the consent that its steps need. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { type GivenDrill, MAX_REPEATS, MAX_SEED, type DrillPreview } from '../../../../electron/contract/drills.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { WhyField } from '../../../actions/why-field.tsx';
import { Button } from '../../../ui/button.tsx';
import { CheckField } from '../../../ui/check-field.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { DrillPreviewView } from './drill-preview.tsx';
import { startSeries } from '../../../actions/drills/series.ts';
import type { Check } from './use-check.ts';

/** As typed. "": a random seed; one run. */
export interface Seeds {
  readonly seed: string;
  readonly runs: string;
}

/** null: it is not a whole number within the limits. */
export function readSeeds({ seed, runs }: Seeds, randomSeed: number): { seed: number | null; runs: number | null } {
  const whole = (text: string, min: number, max: number) =>
    /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? Number(text) : null;
  return {
    seed: whole(seed.trim() || String(randomSeed), 0, MAX_SEED),
    runs: whole(runs.trim() || '1', 1, MAX_REPEATS),
  };
}

export function DrillForm(props: {
  cluster: ClusterView;
  given: GivenDrill;
  check: Check;
  seeds: Seeds;
  onSeeds: (seeds: Seeds) => void;
}) {
  const { cluster, given, seeds, onSeeds } = props;
  const { preview, isCurrent } = props.check;
  const [why, setWhy] = useState('');
  // Consent counts only for the text for which it was given.
  const noConsent = { text: given.text, mayStopWrites: false, allowCommands: false, confirmName: '' };
  const [agreed, setAgreed] = useState(noConsent);
  const consent = agreed.text === given.text ? agreed : noConsent;
  const { seed, runs } = readSeeds(seeds, given.seed);
  const start = useMutation({
    mutationFn: () => startSeries({ ...given, ...consent, why: why.trim() || null }, runs ?? 1),
  });
  const commands = commandsOf(preview);
  const mayRun =
    isCurrent &&
    seed !== null &&
    runs !== null &&
    preview?.refusals.length === 0 &&
    (commands.length === 0 || consent.allowCommands) &&
    (preview.stopsWrites === null || consent.mayStopWrites) &&
    (preview.deletesData === null || consent.confirmName === cluster.name);
  return (
    <div className="grid content-start gap-3">
      {commands.length > 0 && (
        <div className="grid gap-2" data-testid="drill-commands">
          {commands.map(([label, command]) => (
            <div key={label} className="text-xs">
              <p className="text-dim">{label}:</p>
              <pre className="mt-1 rounded-md border border-line bg-bg px-2 py-1 font-mono whitespace-pre-wrap [font-variant-ligatures:none] [overflow-wrap:anywhere]">
                {command}
              </pre>
            </div>
          ))}
          <CheckField
            label="Allow these commands"
            hint="They run with the rights of your login. Synod cannot tell what they do."
            checked={consent.allowCommands}
            disabled={!isCurrent}
            onChange={(allowCommands) => setAgreed({ ...consent, allowCommands })}
          />
        </div>
      )}
      {preview?.stopsWrites && (
        <CheckField
          label="Accept that writes stop"
          hint={preview.stopsWrites}
          checked={consent.mayStopWrites}
          onChange={(mayStopWrites) => setAgreed({ ...consent, mayStopWrites })}
        />
      )}
      {preview?.deletesData && (
        <TextField
          label={`${preview.deletesData} Type ${cluster.name} to confirm`}
          value={consent.confirmName}
          onChange={(event) => setAgreed({ ...consent, confirmName: event.target.value })}
        />
      )}
      <div className="grid grid-cols-[6rem_3.5rem_minmax(0,1fr)] items-start gap-2">
        <TextField
          label="Seed"
          placeholder={String(given.seed)}
          inputMode="numeric"
          value={seeds.seed}
          onChange={(event) => onSeeds({ ...seeds, seed: event.target.value })}
          problem={seed === null ? `0 to ${MAX_SEED}` : null}
        />
        <TextField
          label="Runs"
          placeholder="1"
          inputMode="numeric"
          value={seeds.runs}
          onChange={(event) => onSeeds({ ...seeds, runs: event.target.value })}
          problem={runs === null ? `1 to ${MAX_REPEATS}` : null}
        />
        <WhyField value={why} onChange={setWhy} />
      </div>
      <div className="flex items-center gap-3">
        <Button
          needsEngine
          look="fault"
          data-testid="drill-run"
          disabled={!mayRun || start.isPending}
          onClick={() => start.mutate()}
        >
          Run on {cluster.name}
        </Button>
        {runs !== null && runs > 1 && (
          <p className="text-xs text-faint">{runs} times, each with the next seed, until one does not pass.</p>
        )}
      </div>
      <FailureNote failure={start.error} />
      {preview !== null && <DrillPreviewView preview={preview} />}
    </div>
  );
}

/** Each command with a label that says where and when it runs. */
function commandsOf(preview: DrillPreview | null | undefined): (readonly [string, string])[] {
  const { stepCommands = [], commands = [] } = preview ?? {};
  return [
    ...stepCommands.flatMap(({ on, run, undo }, at) => [
      [`Command ${at + 1} runs on ${on}`, run] as const,
      [`The undo of command ${at + 1}`, undo] as const,
    ]),
    ...commands.map(
      ({ probe, host, command }) =>
        [`Probe ${probe} runs on ${host ?? "the console's computer"}, again and again`, command] as const,
    ),
  ];
}
