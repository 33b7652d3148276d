import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { superviseIn } from './processes.ts';
import { BIN } from './settings.ts';

export const MOTO_VERSION = '5.2.5';

const HOME = join(BIN, `moto-${MOTO_VERSION}`);
const PYTHON = join(HOME, 'bin/python');

export interface Moto {
  readonly url: string;
  /** One that has botocore. */
  readonly python: string;
  stop(): Promise<void>;
}

/** From PyPI, once: outside of a stack's network namespace. `moto[server]` would bring what all other services need. */
export const installMoto = (): void => {
  const done = join(HOME, 'installed');
  if (fs.existsSync(done)) return;
  execFileSync('python3', ['-m', 'venv', HOME], { stdio: 'inherit' });
  const packages = [`moto==${MOTO_VERSION}`, 'flask', 'flask-cors', 'pyyaml'];
  execFileSync(PYTHON, ['-m', 'pip', 'install', '--quiet', '--no-compile', ...packages], { stdio: 'inherit' });
  fs.writeFileSync(done, '');
};

/** Amazon's services as moto plays them, on a free port of 127.0.0.1. */
export const startMoto = async (): Promise<Moto> => {
  installMoto();
  const logs = fs.mkdtempSync(join(tmpdir(), 'canary-moto-'));
  const processes = superviseIn(logs);
  const stop = async (): Promise<void> => {
    await processes.stop();
    fs.rmSync(logs, { recursive: true });
  };
  const address = (): string =>
    /http:\/\/127\.0\.0\.1:\d+/.exec(fs.readFileSync(join(logs, 'moto.log'), 'utf8'))?.[0] ?? '';
  // Its botocore would look for the credentials of the machine.
  processes.start('moto', PYTHON, ['-m', 'moto.server', '-H', '127.0.0.1', '-p', '0'], {
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  try {
    await processes.until('the start of moto', () => address() !== '', 60_000);
  } catch (error) {
    await stop();
    throw error;
  }
  return { url: address(), python: PYTHON, stop };
};
