/** The fields for one more variant of a cluster. An empty field changes nothing. */
import { useState } from 'react';
import { MAX_VARIANTS, readChange, type Variant, variantTimes } from '../../../electron/contract/what-if.ts';
import { Button } from '../../ui/button.tsx';
import { TextField } from '../../ui/field.tsx';

const fields = Object.entries({ nodes: { label: 'Nodes' }, leader: { label: 'Leader' }, ...variantTimes });

export function VariantForm({ isFull, onAdd }: { isFull: boolean; onAdd: (variant: Variant) => void }) {
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [isTried, setIsTried] = useState(false);
  const variant: Variant = {};
  const problems = new Map<string, string>();
  const filled = Object.entries(typed).filter(([, text]) => text.trim() !== '');
  for (const [key, text] of filled) {
    const change = readChange(key, text);
    if (typeof change === 'string') problems.set(key, change);
    else Object.assign(variant, change);
  }
  if (isFull)
    return <p className="text-xs text-faint">{MAX_VARIANTS} variants are the most. Remove one to add another.</p>;
  return (
    <form
      className="grid grid-cols-[repeat(6,minmax(0,1fr))_auto] items-start gap-2"
      onSubmit={(event) => {
        event.preventDefault();
        setIsTried(problems.size > 0);
        if (problems.size > 0) return;
        onAdd(variant);
        setTyped({});
      }}
    >
      {fields.map(([key, { label }]) => (
        <TextField
          key={key}
          label={label}
          placeholder="as it is"
          value={typed[key] ?? ''}
          problem={isTried ? problems.get(key) : null}
          onChange={({ target }) => setTyped({ ...typed, [key]: target.value })}
        />
      ))}
      <Button needsEngine type="submit" className="mt-5" disabled={filled.length === 0}>
        Add variant
      </Button>
    </form>
  );
}
