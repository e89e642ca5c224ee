import { installPythonPackages, PYTHON_FRAMEWORKS } from '../../support/python.ts';
import { describeWorker } from './situations.ts';
import { fixture, TYPESCRIPT } from './team.ts';

describeWorker('TypeScript', async () => TYPESCRIPT);
describeWorker('Python', async () => [await installPythonPackages(PYTHON_FRAMEWORKS), fixture('worker.py')]);
