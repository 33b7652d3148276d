// Collects the licences of a bundle's packages. ncc's own list omits most packages, and the lock file marks all of them
// as `dev`.
import { existsSync, readdirSync } from 'node:fs';
import { join, posix } from 'node:path';
import { listImportSpecifiers, REPOSITORY_ROOT, readRepositoryFile } from './sources.ts';

type DependencyMap = Readonly<Record<string, unknown>>;

interface LockedPackage {
  readonly version?: string;
  readonly license?: string;
  readonly dependencies?: DependencyMap;
  readonly optionalDependencies?: DependencyMap;
  readonly peerDependencies?: DependencyMap;
  readonly peerDependenciesMeta?: DependencyMap;
}

const MODULES = 'node_modules/';

/** Lists the libraries that a source file imports, directly or through other source files. */
export const listImportedLibraries = (entry: string): readonly string[] => {
  const reached = new Set([entry]);
  const libraries = new Set<string>();
  // Iterating over a Set also visits the items that are added meanwhile.
  for (const file of reached)
    for (const name of listImportSpecifiers(readRepositoryFile(file))) {
      if (name.startsWith('.')) reached.add(posix.join(posix.dirname(file), name));
      else if (!name.startsWith('node:')) libraries.add(/^(?:@[^/]+\/)?[^/]+/.exec(name)?.[0] ?? name);
    }
  return [...libraries].sort();
};

const readLicenceFile = (path: string): string => {
  const file = readdirSync(join(REPOSITORY_ROOT, path))
    .sort()
    .find((name) => /^(licen[cs]e|copying)/i.test(name));
  return file === undefined ? '' : readRepositoryFile(`${path}/${file}`).replaceAll('\r\n', '\n').trim();
};

/** Renders the licences of every package that may be in the bundle of `entry`. */
export const renderBundleLicences = (entry: string): string => {
  const { packages } = JSON.parse(readRepositoryFile('package-lock.json')) as {
    packages: Readonly<Record<string, LockedPackage>>;
  };
  const resolvePackagePath = (name: string, from: string): string => {
    const path = posix.join(from, MODULES, name);
    return path in packages || from === ''
      ? path
      : resolvePackagePath(name, from.slice(0, Math.max(0, from.lastIndexOf(`/${MODULES}`))));
  };
  const bundledPaths = new Set(listImportedLibraries(entry).map((name) => resolvePackagePath(name, '')));
  for (const path of bundledPaths) {
    const { dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta = {} } = packages[path] ?? {};
    const peers = Object.keys(peerDependencies ?? {}).filter((name) => !(name in peerDependenciesMeta));
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      bundledPaths.add(resolvePackagePath(name, path));
  }
  return Object.entries(packages)
    .filter(([path]) => bundledPaths.has(path) && existsSync(join(REPOSITORY_ROOT, path)))
    .map(([path, { version = '', license = 'see the package' }]) => {
      const name = path.slice(path.lastIndexOf(MODULES) + MODULES.length);
      return `${name} ${version}\n${license}\n\n${readLicenceFile(path)}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
};
