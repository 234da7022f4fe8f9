@rem The command line of the packaged application.
@"%~dp0..\runtime\bin\node.exe" --disable-warning=ExperimentalWarning "%~dp0..\cli\synod.js" %*
