// Makes a fresh clone ready: dependencies by the lock file, Node 26 among them. Runs on any Node that npm runs on, and in a
// script of its own (`predemo`, `pretest`): the shell of a script goes on with the Node that it found first.
import { execSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

/** @returns {Record<string, { version?: string, integrity?: string, optional?: boolean }>} */
const packagesIn = (file) => JSON.parse(readFileSync(file, 'utf8')).packages;

/** npm notes here what it has installed, whoever asked it to. */
const INSTALLED = 'node_modules/.package-lock.json';

const isInstalled = () => {
  // Both are there only where no script of theirs was left out.
  if (![INSTALLED, 'node_modules/.bin/node', 'node_modules/.bin/vitest'].every((file) => existsSync(file)))
    return false;
  const installed = packagesIn(INSTALLED);
  return Object.entries(packagesIn('package-lock.json')).every(
    // Of optional packages only those of this system are installed.
    ([path, { version, integrity, optional }]) =>
      path === '' ||
      (installed[path]?.version === version && installed[path]?.integrity === integrity) ||
      (optional === true && installed[path] === undefined),
  );
};

if (!isInstalled()) {
  console.log('Installing dependencies (first run only) …');
  // npm checks `engines` against the Node that runs npm. Our scripts run on the Node 26 that this installs.
  execSync('npm ci --loglevel=error', { stdio: 'inherit' });
}
