/** The thresholds at which the engine opens incidents. */
import { type SubmitEvent, useState } from 'react';
import { type Thresholds, thresholdsSchema } from '../../../electron/contract/incidents.ts';
import { failureOf } from '../../live/failure.ts';
import { useAnswer } from '../../live/use-answer.ts';
import { engine, useEngineReached } from '../../state/connection.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';

const fields = [
  [
    'lastsSeconds',
    'Shortest incident, s',
    'An incident opens once a problem has lasted this long, and closes this long after it ends.',
  ],
  ['slowFactor', 'Slow commits, times the usual', 'Compares the 99th percentile with its ten-minute median.'],
  ['slowFloorMs', 'Slow commits, at least ms', 'Faster commits are never an incident.'],
] as const;

const askThresholds = () => engine().incidents.thresholds();

export function ThresholdSettings() {
  const { last, failure } = useAnswer(useEngineReached() ? {} : null, askThresholds);
  if (failure !== null) return <FailureNote failure={failure} />;
  return last === null ? null : <Form kept={last} />;
}

function Form({ kept }: { kept: Thresholds }) {
  const [said, setSaid] = useState('');
  const save = (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    const given = new FormData(event.currentTarget);
    engine()
      .incidents.setThresholds(Object.fromEntries(fields.map(([name]) => [name, Number(given.get(name))])))
      .then(
        () => setSaid('Saved.'),
        (error: unknown) => setSaid(failureOf(error).message),
      );
  };
  return (
    <form onSubmit={save} className="grid grid-cols-3 gap-3 border-t border-line pt-2.5">
      {fields.map(([name, label, hint]) => {
        const { minValue, maxValue } = thresholdsSchema.shape[name].unwrap();
        return (
          <TextField
            key={name}
            {...{ name, label, hint }}
            type="number"
            required
            min={minValue ?? undefined}
            max={maxValue ?? undefined}
            step={name === 'lastsSeconds' ? 1 : 'any'}
            defaultValue={kept[name]}
            onChange={() => setSaid('')}
          />
        );
      })}
      <p className="col-span-3 flex items-center gap-3">
        <Button needsEngine type="submit" size="sm">
          Save thresholds
        </Button>
        <output className="text-xs text-dim">{said}</output>
      </p>
    </form>
  );
}
