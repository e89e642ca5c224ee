import { PYTHON_FRAMEWORKS } from '../support/python.ts';
import { checkPythonPlugin } from './python-checks.ts';

checkPythonPlugin(PYTHON_FRAMEWORKS);
