import { readLabels } from '../../../electron/contract/labels.ts';
import { TextField } from '../../ui/field.tsx';

export function LabelsField({ text, onChange }: { text: string; onChange: (text: string) => void }) {
  const labels = readLabels(text);
  return (
    <TextField
      label="Labels"
      placeholder="site=a rack=r1"
      hint="Optional. Labels identify hosts that could fail together, such as hosts in one rack."
      problem={typeof labels === 'string' ? labels : null}
      value={text}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
