// Creates a private temporary folder for the files that Helm and kubectl read, some of which hold credentials.
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { PrivateFolder } from '../../base/ports/whole-release.ts';

export interface FolderFiles extends Omit<PrivateFolder, 'run'> {
  /**
   * The file descriptors of the open secret files. A child process must inherit them in this order, after its standard
   * streams.
   */
  readonly fileDescriptors: readonly number[];
  remove(): void;
}

const STANDARD_STREAM_COUNT = 3;
const OWNER_ONLY_FILE_MODE = 0o600;

/**
 * True if a secret file can be deleted at once and passed to a child process as `/dev/fd/N`. Only Linux reopens the
 * file each time that path is opened. On other systems, a second read would start at the end of the file.
 */
const CAN_READ_UNLINKED_FILES = process.platform === 'linux';

export const openPrivateFolder = (parent: string | null): FolderFiles => {
  const path = mkdtempSync(join(parent ?? tmpdir(), 'canary-rollout-'));
  const fileDescriptors: number[] = [];
  let secretCount = 0;
  const writeFile: FolderFiles['writeFile'] = (name, content) => {
    const file = join(path, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content, { mode: OWNER_ONLY_FILE_MODE });
    return file;
  };
  const writeSecret: FolderFiles['writeSecret'] = (content) => {
    secretCount += 1;
    const name = `secret-${secretCount}`;
    if (!CAN_READ_UNLINKED_FILES) return writeFile(name, content);
    const descriptor = openSync(join(path, name), 'w+', OWNER_ONLY_FILE_MODE);
    fileDescriptors.push(descriptor);
    unlinkSync(join(path, name));
    writeFileSync(descriptor, content);
    return `/dev/fd/${STANDARD_STREAM_COUNT + fileDescriptors.length - 1}`;
  };
  return {
    path,
    fileDescriptors,
    writeFile,
    writeSecret,
    readFile: (matches) => {
      const name = readdirSync(path).find(matches);
      return name === undefined ? null : readFileSync(join(path, name));
    },
    remove: () => {
      for (const descriptor of fileDescriptors) closeSync(descriptor);
      rmSync(path, { recursive: true, force: true });
    },
  };
};
