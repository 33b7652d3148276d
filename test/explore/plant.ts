import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import type { Defect } from './defects.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The sources with the defect in them; throws when the text that it changes is not there once. */
export const changed = (text: string, { name, file, find, put }: Defect): string => {
  const parts = text.split(find);
  if (parts.length !== 2)
    throw new Error(`"${name}": ${file} has the text ${parts.length - 1} times, not once: ${find}`);
  return parts.join(put);
};

const importsOf = (file: string): readonly string[] =>
  [...readFileSync(join(ROOT, file), 'utf8').matchAll(/^(?!import type).*\bfrom '(\.[^']+)'/gm)].map(
    ([, specifier = '']) => posix.join(posix.dirname(file), specifier),
  );

/** The file and all that come to it by their imports. */
const reaching = (changedFile: string, files: readonly string[]): ReadonlySet<string> => {
  const found = new Set([changedFile]);
  const imports = new Map(files.map((file) => [file, importsOf(file)]));
  // It grows while it is walked.
  for (const known of found) for (const [file, all] of imports) if (all.includes(known)) found.add(file);
  return found;
};

/**
 * A copy of src/ with one defect. What never comes to it is a link: Node knows those modules already, and does not compile
 * them again. Returns its program, and how to take it away.
 */
export const plant = (defect: Defect): { readonly source: string; readonly uproot: () => void } => {
  // Below the project, so that its packages are found.
  const folder = join(ROOT, 'lib/explore', `${process.pid}-${defect.name.replaceAll(/\W+/g, '-')}`);
  const files = globSync('src/**/*.ts', { cwd: ROOT }).map((file) => file.replaceAll('\\', '/'));
  const copied = reaching(defect.file, files);
  for (const file of files) {
    const [from, to] = [join(ROOT, file), join(folder, file)];
    mkdirSync(dirname(to), { recursive: true });
    if (copied.has(file)) copyFileSync(from, to);
    else symlinkSync(from, to);
  }
  writeFileSync(join(folder, defect.file), changed(readFileSync(join(ROOT, defect.file), 'utf8'), defect));
  return {
    source: join(folder, 'src/action/program.ts'),
    uproot: () => rmSync(folder, { recursive: true, force: true }),
  };
};
