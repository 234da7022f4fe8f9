/** A field for a TCP port. The placeholder says what an empty field means. */
import { TextField } from '../ui/field.tsx';
import { portFieldProblem } from './field-problems.ts';

interface PortFieldProps {
  readonly label: string;
  readonly placeholder?: string;
  readonly className?: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

export function PortField({ value, onChange, ...styles }: PortFieldProps) {
  return (
    <TextField
      {...styles}
      inputMode="numeric"
      problem={portFieldProblem(value)}
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

type NodePorts = Readonly<Record<'peerPort' | 'clientPort', string>>;

export function NodePortFields(props: {
  placeholder: string;
  ports: NodePorts;
  onChange: (changed: Partial<NodePorts>) => void;
}) {
  const { placeholder, ports, onChange } = props;
  return (
    <div className="grid max-w-xs grid-cols-2 gap-3">
      <PortField
        label="Peer port"
        placeholder={placeholder}
        value={ports.peerPort}
        onChange={(peerPort) => onChange({ peerPort })}
      />
      <PortField
        label="Client port"
        placeholder={placeholder}
        value={ports.clientPort}
        onChange={(clientPort) => onChange({ clientPort })}
      />
    </div>
  );
}
