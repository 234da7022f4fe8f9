import { type ReactNode, useState } from 'react';
import {
  MAX_CERTIFICATE_FILE_BYTES,
  MAX_CLIENT_CAS,
  certificateFileText,
} from '../../../electron/contract/changes/cas.ts';
import { TextField } from '../../ui/field.tsx';

interface Props {
  readonly label: string;
  readonly hint: ReactNode;
  readonly multiple?: boolean;
  /** The texts of the chosen files, as the engine takes them. */
  readonly onChange: (files: string[]) => void;
}

/** Chooses files with certificates or keys. */
export function CertificateFilesField({ onChange, ...field }: Props) {
  const [problem, setProblem] = useState<string | null>(null);
  const choose = async (files: readonly File[]) => {
    const large = files.find(({ size }) => size > MAX_CERTIFICATE_FILE_BYTES);
    const tooMany = files.length > MAX_CLIENT_CAS ? `choose at most ${MAX_CLIENT_CAS} files` : null;
    const wrong = large === undefined ? tooMany : `${large.name} is too large for a certificate file`;
    setProblem(wrong);
    const read = async (file: File) => certificateFileText(new Uint8Array(await file.arrayBuffer()));
    onChange(wrong === null ? await Promise.all(files.map(read)) : []);
  };
  return (
    <TextField
      {...field}
      type="file"
      problem={problem}
      onChange={(event) => void choose([...(event.target.files ?? [])])}
    />
  );
}
