/** Checks of text fields. Each returns the message to show below the field. null: valid or empty. */
import { folderSchema, nameSchema } from '../../electron/contract/model/model.ts';

export function nameFieldProblem(name: string): string | null {
  return name === '' ? null : (nameSchema.safeParse(name).error?.issues[0]?.message ?? null);
}

export function folderFieldProblem(folder: string): string | null {
  return folder === '' ? null : (folderSchema.safeParse(folder).error?.issues[0]?.message ?? null);
}

export function portFieldProblem(port: string): string | null {
  if (port === '') return null;
  return /^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65535
    ? null
    : 'the port must be a number from 1 to 65535';
}
