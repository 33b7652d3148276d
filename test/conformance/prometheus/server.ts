// Starts a real Prometheus on the loopback interface, and writes series into it.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

export const findFreeAddress = async (): Promise<string> => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
};

export const waitUntil = async (what: string, isDone: () => Promise<boolean>): Promise<void> => {
  for (const end = Date.now() + 60_000; !(await isDone().catch(() => false)); await setTimeout(200))
    if (Date.now() > end) throw new Error(`timed out waiting for ${what}`);
};

export const startRealPrometheus = async (program: string, config: object = {}) => {
  const [folder, address] = [mkdtempSync(join(tmpdir(), 'prometheus-')), await findFreeAddress()];
  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config));
  const flags = [
    `--config.file=${folder}/prometheus.yml`,
    `--storage.tsdb.path=${folder}/data`,
    `--web.listen-address=${address}`,
  ];
  const features = ['--web.enable-remote-write-receiver', '--enable-feature=native-histograms'];
  const child = spawn(program, [...flags, ...features], { stdio: 'ignore' });
  process.once('exit', () => child.kill('SIGKILL'));
  const url = `http://${address}`;
  await waitUntil(program, async () => (await fetch(`${url}/-/ready`)).ok);
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await once(child, 'exit');
    rmSync(folder, { recursive: true });
  };
  return { url, stop };
};

/** A null value is a staleness marker. */
export interface WrittenSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly points: readonly (readonly [at: number, value: number | null])[];
}

const encodeVarint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...encodeVarint(Math.floor(value / 128))];
const encodeField = (field: number, body: Buffer): Buffer =>
  Buffer.concat([Buffer.from([field * 8 + 2, ...encodeVarint(body.length)]), body]);

const encodeSeries = ({ labels, points }: WrittenSeries): Buffer => {
  const encodedLabels = Object.entries(labels)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map((pair) => encodeField(1, Buffer.concat(pair.map((text, index) => encodeField(index + 1, Buffer.from(text))))));
  // Each sample has 16 bytes: a double, and a time that fits a varint of 6 bytes.
  const samples = Buffer.alloc(18 * points.length);
  for (const [index, [at, value]] of points.entries()) {
    samples.set([18, 16, 9], 18 * index);
    if (value === null) samples.writeBigUInt64LE(0x7ff0000000000002n, 18 * index + 3);
    else samples.writeDoubleLE(value, 18 * index + 3);
    samples.set([16, ...encodeVarint(at)], 18 * index + 11);
  }
  return encodeField(1, Buffer.concat([...encodedLabels, samples]));
};

/** Sends series by remote write, as one uncompressed Snappy literal: https://prometheus.io/docs/specs/prw/remote_write_spec/ */
export const writeSeries = async (url: string, series: readonly WrittenSeries[]): Promise<void> => {
  const message = Buffer.concat(series.map(encodeSeries));
  const literalHeader = Buffer.from([0xfc, 0, 0, 0, 0]);
  literalHeader.writeUInt32LE(message.length - 1, 1);
  const body = Buffer.concat([Buffer.from(encodeVarint(message.length)), literalHeader, message]);
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
  if (!response.ok) throw new Error(await response.text());
};
