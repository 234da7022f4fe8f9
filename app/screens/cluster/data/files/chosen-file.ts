/** Reads the file that was chosen for an import. Browsers refuse to read a file that has changed since it was chosen. */
import { KeyFileError } from '../../../../../electron/contract/key-file-reader.ts';
import { type FileSource, sourceOfBlob } from '../../../../../electron/contract/text-file.ts';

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
