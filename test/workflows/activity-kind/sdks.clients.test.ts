import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, describe } from 'vitest';
import { hasProgram } from '../../support/git-world.ts';
import { reportNotRun } from '../../support/not-run.ts';
import { describeWorker } from './situations.ts';
import { fixture, type Command } from './team.ts';

const GO_MOD = 'module hr\n\ngo 1.24\n\nrequire go.temporal.io/sdk v1.51.0\n';
const POM = `<project>
  <modelVersion>4.0.0</modelVersion><groupId>acme</groupId><artifactId>hr</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.temporal</groupId><artifactId>temporal-sdk</artifactId><version>1.42.0</version></dependency>
  </dependencies>
</project>`;

const folder = await mkdtemp(path.join(os.tmpdir(), 'sdk-workers-'));
const run = execa({ cwd: folder });
afterAll(() => rm(folder, { recursive: true }));

async function buildGoWorker(): Promise<Command> {
  await writeFile(path.join(folder, 'go.mod'), GO_MOD);
  await copyFile(fixture('worker.go'), path.join(folder, 'worker.go'));
  await run`go build -mod=mod -o worker`;
  await run`go vet -mod=mod`;
  return [path.join(folder, 'worker')];
}

async function buildJavaWorker(): Promise<Command> {
  await writeFile(path.join(folder, 'pom.xml'), POM);
  await run`mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=lib`;
  const classPath = `${folder}:${folder}/lib/*`;
  await run`javac -Xlint:all,-classfile,-path -Werror -cp ${classPath} -d . ${fixture('HrWorker.java')}`;
  return ['java', '-XX:TieredStopAtLevel=1', '-cp', classPath, 'com.acme.HrWorker'];
}

for (const [sdk, program, build] of [
  ['Go', 'go', buildGoWorker],
  ['Java', 'mvn', buildJavaWorker],
] as const) {
  if (!hasProgram(program)) reportNotRun(`the tests of a ${sdk} worker, because ${program} is not installed.`);
  describe.runIf(hasProgram(program))(`with ${program}`, () => {
    describeWorker(sdk, build);
  });
}
