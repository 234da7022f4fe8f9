/** Converts the stored state of a host from before Synod first changed it. */

interface StoredBaseline {
  readonly lines: readonly string[];
  readonly folders?: string[] | undefined;
}

/** `dataFolders`: the data folders that the operator has chosen on this host. */
export function migrateHostBaseline<Stored extends StoredBaseline>(stored: Stored, dataFolders: readonly string[]) {
  // Earlier releases listed the captured folders only in the lines, and listed all units instead of Synod's.
  const isListed = (folder: string) => stored.lines.some((line) => line.startsWith(`file ${folder} directory `));
  const lines = stored.lines.filter((line) => !/^unit (?!synod)/.test(line));
  return {
    ...stored,
    lines,
    folders: stored.folders ?? dataFolders.filter(isListed),
    unmeasured: lines.some((line) => line.startsWith('linger ')) ? [] : ['linger'],
  };
}
