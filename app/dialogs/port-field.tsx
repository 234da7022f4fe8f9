import { TextField } from '../ui/field.tsx';
import type { FormFields } from '../ui/use-form.ts';

type NodePorts = Record<'peerPort' | 'clientPort', string>;

/** The fields for a node's ports. The placeholder says what an empty field means. */
export function NodePortFields({ placeholder, field }: Pick<FormFields<NodePorts>, 'field'> & { placeholder: string }) {
  return (
    <div className="grid max-w-xs grid-cols-2 gap-3">
      <TextField label="Peer port" inputMode="numeric" placeholder={placeholder} {...field('peerPort')} />
      <TextField label="Client port" inputMode="numeric" placeholder={placeholder} {...field('clientPort')} />
    </div>
  );
}

/** null: the field is empty. */
export const portOf = (text: string): number | null => (text === '' ? null : Number(text));
