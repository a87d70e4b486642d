@echo off
rem Starts meshd from the portable archive, with the Java in JAVA_HOME or on the PATH.
setlocal DisableDelayedExpansion
rem Otherwise Windows would prefer a java.exe in the working directory.
set NoDefaultCurrentDirectoryInExePath=1
set "java=java.exe"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"
rem Fails if Java is missing, or too old to load the class.
"%java%" --dry-run -cp "%~dp0..\lib\*" io.meshd.daemon.Main >nul 2>nul
if errorlevel 1 (
    echo error: meshd needs Java 25 or newer: install it, or set JAVA_HOME to it 1>&2
    exit /b 1
)
rem Without meshd.launcher, meshd starts its daemon by java.exe, so that cmd.exe does not interpret the arguments again.
"%java%" "@%~dp0..\lib\java.options" -cp "%~dp0..\lib\*" io.meshd.daemon.Main %*
exit /b %errorlevel%
