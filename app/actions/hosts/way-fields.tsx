/** Fields for how to reach a host: SSH client and jump hosts. */
import { givenJumpsSchema } from '../../../electron/contract/login.ts';
import { TextField } from '../../ui/field.tsx';

export const transports = [
  { value: 'builtin', label: "Synod's built-in SSH client" },
  { value: 'openssh', label: "this computer's ssh, for SSH certificates and hardware keys" },
];

export function ViaField({ value, onChange }: { value: string; onChange: (via: string) => void }) {
  return (
    <TextField
      label="Jump hosts"
      placeholder="from the SSH configuration"
      hint="List the jump hosts in order, such as user@gate:22,inner. Enter “none” to connect directly."
      problem={viaProblem(value)}
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

/** null: valid or empty. */
export function viaProblem(via: string): string | null {
  if (via.trim() === '') return null;
  return givenJumpsSchema.safeParse(via.trim()).error?.issues[0]?.message ?? null;
}
