import { parseLabelList } from '../../../electron/contract/model/labels.ts';
import { TextField } from '../../ui/field.tsx';

export function HostLabelsField({ text, onChange }: { text: string; onChange: (text: string) => void }) {
  const labels = parseLabelList(text);
  return (
    <TextField
      label="Labels"
      placeholder="site=a rack=r1"
      hint="Optional. Synod uses labels to show whether losing a rack or site would stop writes."
      problem={typeof labels === 'string' ? labels : null}
      value={text}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
