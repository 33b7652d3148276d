import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import type { Defect } from './defects.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Returns the source text with the defect applied. Throws unless the text to replace occurs exactly once. */
export const applyDefect = (text: string, { name, file, find, put }: Defect): string => {
  const parts = text.split(find);
  if (parts.length !== 2)
    throw new Error(`"${name}": ${file} has the text ${parts.length - 1} times, not once: ${find}`);
  return parts.join(put);
};

const listRelativeImports = (file: string): readonly string[] =>
  [...readFileSync(join(ROOT, file), 'utf8').matchAll(/^(?!import type).*\bfrom '(\.[^']+)'/gm)].map(
    ([, specifier = '']) => posix.join(posix.dirname(file), specifier),
  );

/** Returns the changed file, and every file that imports it directly or indirectly. */
const findTransitiveImporters = (changedFile: string, files: readonly string[]): ReadonlySet<string> => {
  const importers = new Set([changedFile]);
  const imports = new Map(files.map((file) => [file, listRelativeImports(file)]));
  // The set grows while it is iterated.
  for (const importer of importers)
    for (const [file, imported] of imports) if (imported.includes(importer)) importers.add(file);
  return importers;
};

/**
 * Creates a copy of src/ with one defect. Files that do not depend on the changed one are symlinks, so Node does not
 * compile them again. Returns the copy's entry point, and a function that removes the copy.
 */
export const plantDefect = (defect: Defect): { readonly source: string; readonly uproot: () => void } => {
  // The copy is inside the project, so that its imports of packages resolve.
  const folder = join(ROOT, 'lib/explore', `${process.pid}-${defect.name.replaceAll(/\W+/g, '-')}`);
  const files = globSync('src/**/*.ts', { cwd: ROOT }).map((file) => file.replaceAll('\\', '/'));
  const copied = findTransitiveImporters(defect.file, files);
  for (const file of files) {
    const [from, to] = [join(ROOT, file), join(folder, file)];
    mkdirSync(dirname(to), { recursive: true });
    if (copied.has(file)) copyFileSync(from, to);
    else symlinkSync(from, to);
  }
  writeFileSync(join(folder, defect.file), applyDefect(readFileSync(join(ROOT, defect.file), 'utf8'), defect));
  return {
    source: join(folder, 'src/front-ends/action/program.ts'),
    uproot: () => rmSync(folder, { recursive: true, force: true }),
  };
};
