// Writes the licences and the SBOM of a bundle. Scanners cannot take its packages from the lock file, which marks all of
// them as `dev`, and ncc's own list of licences omits most of them.
import { readdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { REPOSITORY_ROOT, readRepositoryFile } from './sources.ts';

interface BundledPackage {
  /** The package's key in the lock file, such as `node_modules/yaml`. */
  readonly path: string;
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

const PACKAGE_PATH = /(?:node_modules\/(?<name>(?:@[^/]+\/)?[^/]+)\/)+/;

const listPackages = (bundledFiles: readonly string[]): readonly BundledPackage[] => {
  const { packages } = JSON.parse(readRepositoryFile('package-lock.json'));
  const packagesById = new Map<string, BundledPackage>();
  for (const file of bundledFiles.toSorted()) {
    const [folder, name] = PACKAGE_PATH.exec(relative(REPOSITORY_ROOT, file).replaceAll('\\', '/')) ?? [];
    if (folder === undefined || name === undefined) continue;
    const path = folder.slice(0, -1);
    if (!(path in packages)) throw new Error(`${file} is bundled, but package-lock.json does not list ${path}`);
    packagesById.set(`${name} ${packages[path].version}`, { ...packages[path], path, name });
  }
  return [...packagesById.keys()].sort().flatMap((id) => packagesById.get(id) ?? []);
};

/** A package without a licence file, such as data-uri-to-buffer, has the text at the end of its README. */
const readLicenceText = (path: string): string => {
  const files = readdirSync(join(REPOSITORY_ROOT, path)).sort();
  const read = (pattern: RegExp): string => {
    const file = files.find((name) => pattern.test(name));
    return file === undefined ? '' : readRepositoryFile(`${path}/${file}`).replaceAll('\r\n', '\n').trim();
  };
  return read(/^(licen[cs]e|copying)/i) || (/^#* *Licen[cs]e$.*/ims.exec(read(/^readme/i))?.[0] ?? '');
};

const renderLicences = (packages: readonly BundledPackage[]): string =>
  packages
    .map(
      ({ path, name, version, license = 'see below' }) =>
        `${name} ${version}\n${license}\n\n${readLicenceText(path)}\n`,
    )
    .join(`\n${'-'.repeat(80)}\n\n`);

/**
 * The format is CycloneDX: https://cyclonedx.org/docs/1.6/json/. The optional timestamp and serial number are left out,
 * because dist/ must equal a rebuild.
 */
const renderSbom = (bundleName: string, packages: readonly BundledPackage[]): string => {
  const project = JSON.parse(readRepositoryFile('package.json'));
  const component = { type: 'application', name: `${project.name}-${bundleName}`, version: project.version };
  const components = packages.map(({ name, version, license }) => ({
    type: 'library',
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    licenses: license === undefined ? [] : [{ expression: license }],
  }));
  const sbom = { bomFormat: 'CycloneDX', specVersion: '1.6', version: 1, metadata: { component }, components };
  return `${JSON.stringify(sbom, null, 2)}\n`;
};

export const writeSbomAndLicences = (folder: string, bundleName: string, bundledFiles: readonly string[]): void => {
  const packages = listPackages(bundledFiles);
  writeFileSync(join(folder, `${bundleName}.cdx.json`), renderSbom(bundleName, packages));
  writeFileSync(join(folder, 'licenses.txt'), renderLicences(packages));
};
