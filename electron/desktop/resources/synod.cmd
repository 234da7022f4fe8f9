@rem The command line of the packaged application.
@"%~dp0..\runtime\bin\node.exe" "%~dp0..\electron\cli\launch.js" %*
