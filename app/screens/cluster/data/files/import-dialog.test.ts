import { expect, it } from 'vitest';
import { validateKeyFile } from '../../../../../electron/shared/key-file-reader.ts';
import { sourceOfChosenFile } from './import-dialog.tsx';

it('a key import asks for the file again if the browser refuses to read it', async () => {
  const file = new Blob(['{}']);
  file.slice = () => file;
  file.arrayBuffer = () => Promise.reject(new DOMException('permission problems', 'NotReadableError'));
  await expect(validateKeyFile(sourceOfChosenFile(file))).rejects.toMatchObject({ nextStep: 'Choose the file again.' });
});
