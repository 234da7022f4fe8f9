/** Reads the file that was chosen for an import. Browsers refuse to read a file that has changed since it was chosen. */

import { type FileSource, sourceOfBlob } from '../../../../../electron/contract/text-file.ts';
import { KeyFileError } from '../../../../../electron/shared/key-file-reader.ts';

export function sourceOfChosenFile(file: Blob): FileSource {
  const source = sourceOfBlob(file);
  return {
    size: source.size,
    read: (offset, length) =>
      source.read(offset, length).catch(() => {
        throw new KeyFileError('The file has changed since you chose it, or cannot be read.', 'Choose the file again.');
      }),
  };
}
