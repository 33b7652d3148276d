// Parses manifest files with the real kubectl. With `--local`, it needs no cluster.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BIN } from '../../stack/settings.ts';

/** The objects of a file, or null if kubectl refuses it. */
export type KubectlReading = readonly unknown[] | null;

interface PrintedObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: { readonly name?: string } | null;
}

const END_OF_FILE_KIND = 'EndOfFile';
/** Matches the kubectl errors that name no file. Both are about the items of a List. */
const ERROR_WITHOUT_FILE = /unable to get type info|is not a list/;
/** Batches are small, because an error that names no file forces its batch to be read again. */
const BATCH_SIZE = 250;

/** `--local` also prints objects that `kubectl apply` rejects, such as those without a name. */
const canBeApplied = ({ apiVersion, kind, metadata }: PrintedObject): boolean =>
  Boolean(apiVersion && kind && metadata?.name);

/** An integer that a JavaScript number cannot hold must not compare equal to its rounded value. */
const reviveLargeInteger = (_key: string, value: unknown, context?: { readonly source?: string }): unknown => {
  const source = context?.source ?? '';
  return typeof value === 'number' && /^-?\d{16,}$/.test(source) && source !== String(value)
    ? `integer ${source}`
    : value;
};

const runKubectlLocalPatch = (folder: string): Promise<{ readonly stdout: string; readonly stderr: string }> =>
  new Promise((resolve, reject) => {
    const args = [
      'patch',
      '--local',
      '--type=merge',
      '--patch={}',
      '--output=json',
      '--show-managed-fields',
      '--filename=.',
    ];
    const options = { cwd: folder, env: { HOME: folder }, maxBuffer: 2 ** 28 };
    execFile(join(BIN, 'kubectl'), args, options, (error, stdout, stderr) =>
      error !== null && error.code !== 1 ? reject(error) : resolve({ stdout, stderr }),
    );
  });

/**
 * Reads all files with one kubectl process. A marker object after each file separates the files' objects, and errors
 * name their file.
 */
const readBatchWithKubectl = async (parent: string, texts: readonly string[]): Promise<readonly KubectlReading[]> => {
  const folder = mkdtempSync(join(parent, 'kubectl-'));
  const formatFileName = (index: number): string => `file-${String(index).padStart(6, '0')}`;
  for (const [index, text] of texts.entries()) {
    writeFileSync(join(folder, `${formatFileName(index)}-a.yaml`), text);
    writeFileSync(
      join(folder, `${formatFileName(index)}-b.yaml`),
      `{"apiVersion":"v1","kind":"${END_OF_FILE_KIND}","metadata":{"name":"a"}}`,
    );
  }
  const { stdout, stderr } = await runKubectlLocalPatch(folder);
  rmSync(folder, { recursive: true });
  // A few errors name no file. Bisecting the batch finds the file.
  if (ERROR_WITHOUT_FILE.test(stderr)) {
    if (texts.length === 1) return [null];
    const [first, second] = [texts.slice(0, texts.length >> 1), texts.slice(texts.length >> 1)];
    return [...(await readBatchWithKubectl(parent, first)), ...(await readBatchWithKubectl(parent, second))];
  }
  const objects: readonly PrintedObject[] = JSON.parse(`[${stdout.replace(/\n\}\n\{/g, '},{')}]`, reviveLargeInteger);
  const readings: PrintedObject[][] = [[]];
  for (const object of objects) {
    if (object.kind === END_OF_FILE_KIND) readings.push([]);
    else readings.at(-1)?.push(object);
  }
  if (readings.length !== texts.length + 1) throw new Error(`kubectl stopped early: ${stderr.slice(-500)}`);
  const refused = new Set(stderr.match(/file-\d{6}/g));
  return readings
    .slice(0, -1)
    .map((reading, index) => (refused.has(formatFileName(index)) || !reading.every(canBeApplied) ? null : reading));
};

export const readWithKubectl = async (parent: string, texts: readonly string[]): Promise<readonly KubectlReading[]> => {
  const readings: KubectlReading[] = [];
  for (let start = 0; start < texts.length; start += BATCH_SIZE)
    readings.push(...(await readBatchWithKubectl(parent, texts.slice(start, start + BATCH_SIZE))));
  return readings;
};
