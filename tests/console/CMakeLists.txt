# The console in headless Chromium. The test runs in Debian's Python, which has Selenium.
kindred_test(console process 600 ${CMAKE_CURRENT_SOURCE_DIR}/console_test.py)
