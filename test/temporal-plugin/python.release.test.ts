import { checkPythonPlugin } from './python-checks.ts';

// The oldest SDK that the plugin supports.
checkPythonPlugin(['temporalio==1.19.0'], { hasStandaloneActivities: false });
