// Identifies a chart by the files in its archive. Two archives of one chart differ in their timestamps.
import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';

/** https://www.gnu.org/software/tar/manual/html_node/Standard.html */
const BLOCK_BYTES = 512;
const FIELDS = { name: [0, 100], size: [124, 136], type: [156, 157], prefix: [345, 500] } as const;
/** Helm refuses a larger chart (`MaxDecompressedChartSize`). */
const MAX_CHART_BYTES = 100 * 1024 * 1024;
/** `helm dependency update` writes the time into these files. The subcharts themselves are in the archive. */
const LOCK_FILE = /\/(?:Chart|requirements)\.lock$/;

const hash = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');

const listFiles = (tar: Buffer): readonly string[] => {
  const files: string[] = [];
  for (let offset = 0; offset + BLOCK_BYTES <= tar.length; ) {
    const header = tar.subarray(offset, offset + BLOCK_BYTES);
    const readField = ([start, end]: readonly [number, number]): string =>
      header.toString('utf8', start, end).split('\0')[0] ?? '';
    const size = Math.max(0, Number.parseInt(readField(FIELDS.size), 8) || 0);
    const path = `${readField(FIELDS.prefix)}/${readField(FIELDS.name)}`;
    offset += BLOCK_BYTES;
    if (readField(FIELDS.type) === '0' && !LOCK_FILE.test(path))
      files.push(`${path} ${hash(tar.subarray(offset, offset + size))}`);
    offset += Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  }
  return files;
};

export const digestChart = (archive: Uint8Array): string => {
  try {
    const files = listFiles(gunzipSync(archive, { maxOutputLength: MAX_CHART_BYTES }));
    return hash(files.length === 0 ? archive : files.toSorted().join('\n'));
  } catch {
    // Helm says what is wrong with the archive when it renders it.
    return hash(archive);
  }
};
