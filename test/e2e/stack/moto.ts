import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createProcessSupervisor } from './processes.ts';
import { BIN } from './settings.ts';

export const MOTO_VERSION = '5.2.5';

const VENV_FOLDER = join(BIN, `moto-${MOTO_VERSION}`);
const PYTHON = join(VENV_FOLDER, 'bin/python');

export interface MotoServer {
  readonly url: string;
  /** The path of a Python interpreter that has botocore. */
  readonly python: string;
  stop(): Promise<void>;
}

/**
 * Installs moto from PyPI once, which must happen outside a stack's network namespace. `moto[server]` is avoided,
 * because it installs the dependencies of every AWS service.
 */
export const installMoto = (): void => {
  const markerFile = join(VENV_FOLDER, 'installed');
  if (fs.existsSync(markerFile)) return;
  execFileSync('python3', ['-m', 'venv', VENV_FOLDER], { stdio: 'inherit' });
  const packages = [`moto==${MOTO_VERSION}`, 'flask', 'flask-cors', 'pyyaml'];
  execFileSync(PYTHON, ['-m', 'pip', 'install', '--quiet', '--no-compile', ...packages], { stdio: 'inherit' });
  fs.writeFileSync(markerFile, '');
};

/** Starts moto, a mock of the AWS APIs, on a free port of 127.0.0.1. */
export const startMoto = async (): Promise<MotoServer> => {
  installMoto();
  const logs = fs.mkdtempSync(join(tmpdir(), 'canary-moto-'));
  const processes = createProcessSupervisor(logs);
  const stop = async (): Promise<void> => {
    await processes.stop();
    fs.rmSync(logs, { recursive: true });
  };
  const readServerUrl = (): string =>
    /http:\/\/127\.0\.0\.1:\d+/.exec(fs.readFileSync(join(logs, 'moto.log'), 'utf8'))?.[0] ?? '';
  // Keeps botocore from querying the EC2 metadata service for the machine's credentials.
  processes.start('moto', PYTHON, ['-m', 'moto.server', '-H', '127.0.0.1', '-p', '0'], {
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  try {
    await processes.until('the start of moto', () => readServerUrl() !== '', 60_000);
  } catch (error) {
    await stop();
    throw error;
  }
  return { url: readServerUrl(), python: PYTHON, stop };
};
