// The licences of a bundle. ncc's own list leaves most packages out, and the lock file marks all of them as `dev`.
import { existsSync, readdirSync } from 'node:fs';
import { join, posix } from 'node:path';
import { importsOf, root, textOf } from './sources.ts';

type Names = Readonly<Record<string, unknown>>;

interface Locked {
  readonly version?: string;
  readonly license?: string;
  readonly dependencies?: Names;
  readonly optionalDependencies?: Names;
  readonly peerDependencies?: Names;
  readonly peerDependenciesMeta?: Names;
}

const MODULES = 'node_modules/';

/** The libraries that a source file imports, directly or through our other files. */
export const librariesOf = (entry: string): readonly string[] => {
  const reached = new Set([entry]);
  const libraries = new Set<string>();
  // A Set is iterated to its end while it grows.
  for (const file of reached)
    for (const name of importsOf(textOf(file))) {
      if (name.startsWith('.')) reached.add(posix.join(posix.dirname(file), name));
      else if (!name.startsWith('node:')) libraries.add(/^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? name);
    }
  return [...libraries].sort();
};

const licenceText = (path: string): string => {
  const file = readdirSync(join(root, path))
    .sort()
    .find((name) => /^(licen[cs]e|copying)/i.test(name));
  return file === undefined ? '' : textOf(`${path}/${file}`).replaceAll('\r\n', '\n').trim();
};

/** Covers every package that may be in the bundle of `entry`. */
export const licencesOf = (entry: string): string => {
  const { packages } = JSON.parse(textOf('package-lock.json')) as { packages: Readonly<Record<string, Locked>> };
  const find = (name: string, from: string): string => {
    const path = posix.join(from, MODULES, name);
    return path in packages || from === ''
      ? path
      : find(name, from.slice(0, Math.max(0, from.lastIndexOf(`/${MODULES}`))));
  };
  const shipped = new Set(librariesOf(entry).map((name) => find(name, '')));
  for (const path of shipped) {
    const { dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta = {} } = packages[path] ?? {};
    const peers = Object.keys(peerDependencies ?? {}).filter((name) => !(name in peerDependenciesMeta));
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      shipped.add(find(name, path));
  }
  return Object.entries(packages)
    .filter(([path]) => shipped.has(path) && existsSync(join(root, path)))
    .map(([path, { version = '', license = 'see the package' }]) => {
      const name = path.slice(path.lastIndexOf(MODULES) + MODULES.length);
      return `${name} ${version}\n${license}\n\n${licenceText(path)}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
};
